package io.queuestarter.internal.spring.inbox;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

import org.springframework.jdbc.core.JdbcTemplate;

import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The rows of an inbox table that say how long a queue needs its ids, if that is longer
 * than usual. An id does not show its queue, so whoever removes ids follows the longest
 * such row. <em>Thread-safe.</em>
 */
/*
 * The id of a row is "keep", 26 hexadecimal digits for its owner, a hyphen, and five
 * digits for the days. Its time is renewed once a day, and it ends that many days later.
 * So it protects a service that is stopped until all its ids are old enough. It also
 * outlasts an old dead letter, whose merged copy may still wait in the source topic.
 */
record KeepRows(JdbcTemplate jdbc, String table) {

	/** Matches these rows by the primary key, in any collation. */
	static final String CONDITION = "id > 'keep' AND id < 'keeq'";

	private static final Pattern ID = Pattern.compile("keep[0-9a-f]{26}-[0-9]{5}");

	private static final int OWNER_LENGTH = 31;

	/**
	 * Writes the rows of this application's queues, and returns what all rows ask for.
	 * @param now the time of the database
	 */
	List<IdLifetime> exchange(List<IdLifetime> own, Instant now) {
		List<Row> rows = new ArrayList<>(this.jdbc.query(
				"SELECT id, processed_at FROM " + this.table + " WHERE " + CONDITION + " ORDER BY id",
				(row, number) -> new Row(row.getString(1), Objects.requireNonNull(row.getTimestamp(2)).toInstant())));
		rows.removeIf((row) -> !ID.matcher(row.id).matches());
		Set<String> obsolete = new TreeSet<>();
		Set<String> missing = new TreeSet<>();
		rows.stream().filter((row) -> row.written.plus(row.age()).isBefore(now)).forEach((row) -> obsolete.add(row.id));
		for (IdLifetime lifetime : own) {
			Row wanted = Row.of(lifetime, now);
			boolean isMissing = lifetime.age().compareTo(IdLifetime.USUAL) > 0;
			for (Row row : rows.stream().filter(wanted::hasOwnerOf).toList()) {
				if (row.id.equals(wanted.id) && row.written.plus(Duration.ofDays(1)).isAfter(now)) {
					isMissing = false;
				}
				else if (lifetime.replacesLonger() || row.age().equals(IdLifetime.UNLIMITED)
						|| row.age().compareTo(wanted.age()) <= 0) {
					obsolete.add(row.id);
				}
			}
			if (isMissing) {
				missing.add(wanted.id);
			}
		}
		IdRows ids = new IdRows(this.jdbc, this.table);
		ids.delete(obsolete);
		ids.insert(missing);
		return rows.stream()
			.filter((row) -> !obsolete.contains(row.id))
			.map((row) -> new IdLifetime(row.id, row.age(), false,
					"a queue has asked for that with the row '" + row.id + "' of table " + this.table
							+ ", which you can delete if that queue is gone for good"))
			.toList();
	}

	private record Row(String id, Instant written) {

		static Row of(IdLifetime lifetime, Instant now) {
			byte[] owner = Digests.sha256().digest(lifetime.owner().getBytes(StandardCharsets.UTF_8));
			return new Row(String.format(Locale.ROOT, "keep%s-%05d", HexFormat.of().formatHex(owner, 0, 13),
					lifetime.age().plusDays(1).minusNanos(1).toDays()), now);
		}

		Duration age() {
			return Duration.ofDays(Long.parseLong(this.id.substring(OWNER_LENGTH)));
		}

		boolean hasOwnerOf(Row other) {
			return this.id.regionMatches(0, other.id, 0, OWNER_LENGTH);
		}

	}

}
