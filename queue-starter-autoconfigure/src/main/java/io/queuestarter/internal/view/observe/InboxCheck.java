package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.browse.count.SourceOverview;
import io.queuestarter.internal.control.browse.count.TopicOverview;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Reports a finding if an unresolved dead letter is older than the ids in the queue's
 * inbox. Merging such a letter can repeat work, because the inbox no longer recognizes
 * the duplicate.
 *
 * @param retention how long the inbox keeps ids; {@code null} if it keeps them as long as
 * a dead letter may need them
 */
record InboxCheck(@Nullable Duration retention) {

	/** Reports the result as findings of the queue. */
	void check(Queue queue, SourceOverview letters) {
		if (this.retention == null || queue.settings().inbox() == null) {
			return;
		}
		Instant now = queue.time().now();
		List<Finding> findings = new ArrayList<>();
		for (TopicOverview topic : letters.topics()) {
			Instant oldest = topic.oldest();
			if (oldest != null && oldest.plus(this.retention).isBefore(now)) {
				findings.add(Finding.of(Finding.Kind.INBOX_OUTLIVED, topic.topic(), now,
						"a merge of old dead letters can repeat work: the inbox keeps ids for " + text(this.retention)
								+ ", but the oldest letter is from " + oldest
								+ ". Check such letters before you merge them. Remove kafka-queue.inbox.retention, so that ids are kept as long as letters need them."));
			}
		}
		queue.findings().report("inbox", findings);
	}

	private static String text(Duration time) {
		return (time.toDays() > 1) ? time.toDays() + " days" : time.toString().substring(2).toLowerCase(Locale.ROOT);
	}

}
