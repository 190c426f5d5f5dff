package io.queuestarter.internal.control.jobs.order;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.resolved.MergeNotes;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers.Position;
import io.queuestarter.internal.engine.delivery.headers.MergeTicket;
import io.queuestarter.internal.engine.delivery.headers.Origin;

/**
 * The copies that earlier jobs have stored in the side topic. A job that is killed leaves
 * their letters unresolved, although the copies run. <em>Not thread-safe.</em>
 */
public final class StoredCopies {

	private final String group;

	private final Map<Letter, List<StoredCopy>> copies = new HashMap<>();

	private final Map<TopicPartition, MergeNotes> notes = new HashMap<>();

	StoredCopies(String group) {
		this.group = group;
	}

	/** Takes in any record of a dead-letter topic. */
	void addNote(DeadLetter record) {
		this.notes.computeIfAbsent(record.partition(), (partition) -> new MergeNotes(this.group)).read(record);
	}

	/** Takes in the copy of a letter that the job may have. */
	void addCopy(DeadLetter copy, KeyedLetter keyed) {
		MergeTicket ticket = MergeTicket.of(copy.record(), copy.merges());
		if (ticket != null && this.group.equals(copy.group())) {
			this.copies.computeIfAbsent(new Letter(Position.of(ticket), keyed.version()), (key) -> new ArrayList<>(1))
				.add(new StoredCopy(ticket, Position.of(copy)));
		}
	}

	/**
	 * The copy of a letter that has run or will run, or null. A copy that its owner has
	 * returned as superseded does not count.
	 */
	@Nullable StoredCopy of(Position letter, KeyedLetter keyed) {
		MergeNotes known = this.notes.get(letter.partition());
		return this.copies.getOrDefault(new Letter(letter, keyed.version()), List.of())
			.stream()
			.filter((copy) -> known == null || !known.isReturned(copy.ticket().job(), letter.offset()))
			.findFirst()
			.orElse(null);
	}

	/** A copy, and its place in the side topic. */
	public record StoredCopy(MergeTicket ticket, Position position) {
	}

	/** The version tells letters apart if their topic was created again. */
	private record Letter(Position position, Origin version) {
	}

}
