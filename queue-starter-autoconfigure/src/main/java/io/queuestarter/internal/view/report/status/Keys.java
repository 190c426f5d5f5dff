package io.queuestarter.internal.view.report.status;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.KeyFigures;
import io.queuestarter.internal.engine.consumer.snapshot.KeyQuestion;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * What one instance reports on the keys that wait there. It lists only the worst, so that
 * the report stays small. To learn of other keys, an instance puts a {@link KeyQuestion}
 * into {@code wanted}, and the others answer it.
 *
 * @param failing number of keys whose first record has failed
 * @param behindFailing number of their unfinished records
 * @param listed the keys that have failed longest, the deepest and the oldest
 * @param known number of keys that a question can find; nullable, so that 0 is written,
 * too, because release 8 takes a missing number for unknown
 * @param wanted the questions of operators on this instance
 * @param answers its keys for the questions of all instances
 */
public record Keys(int failing, long behindFailing, List<KeyStatus> listed, @Nullable Integer known,
		List<String> wanted, Map<String, List<KeyStatus>> answers) {

	public static Keys of(KeyFigures figures, List<String> wanted) {
		Map<String, List<KeyStatus>> answers = new LinkedHashMap<>();
		figures.answers().forEach((question, keys) -> answers.put(question, keys.stream().map(KeyStatus::of).toList()));
		return new Keys(figures.failing(), figures.behindFailing(),
				figures.listed().stream().map(KeyStatus::of).toList(), figures.known(), wanted, answers);
	}

	/** Makes the ids of the keys of a queue differ from those of any other. */
	public static String saltOf(Queue queue) {
		return queue.group() + "\n" + queue.id();
	}

	/** Whether {@link #answer} has all that the instance knows. */
	public boolean covers(KeyQuestion question) {
		return this.answers.containsKey(question.text()) || Objects.equals(this.known, 0)
				|| (question instanceof KeyQuestion.FailingAfter
						&& this.listed.stream().filter((key) -> key.failingFor() != null).count() == this.failing);
	}

	/** The answer to a question, or else the listed keys that are known to fit it. */
	public List<KeyStatus> answer(KeyQuestion question) {
		List<KeyStatus> answer = this.answers.get(question.text());
		return (answer != null) ? answer : this.listed.stream().filter((key) -> switch (question) {
			case KeyQuestion.FailingAfter after -> key.failingFor() != null && key.place().compareTo(after.place()) > 0;
			case KeyQuestion.At at -> key.place().equals(at.place());
			case KeyQuestion.Named named -> false;
		}).toList();
	}

}
