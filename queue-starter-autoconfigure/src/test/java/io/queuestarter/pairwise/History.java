package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * What has happened in a {@link World}, in order. Events are turned into text only when
 * they are read.
 */
final class History {

	/** A record that is retried for an hour has thousands of events. */
	private static final int LINES_AT_EACH_END = 60;

	/** Whether commits and the bytes of writes are kept, too, for {@link #trace()}. */
	boolean isDetailed;

	private final World world;

	private final List<Event> events = new ArrayList<>();

	History(World world) {
		this.world = world;
	}

	/** Adds an event that concerns all records. */
	void add(String text) {
		this.events.add(new Event(this.world.millis(), null, false, "%s", List.of(text)));
	}

	/** Adds an event of one record. The facts must not change later. */
	void add(Trip trip, String format, Object... facts) {
		if (this.world.isWatched) {
			this.events.add(new Event(this.world.millis(), trip, false, format, Arrays.asList(facts)));
		}
	}

	void addDetail(Supplier<String> text) {
		if (this.isDetailed) {
			this.events.add(new Event(this.world.millis(), null, true, "%s", List.of(text.get())));
		}
	}

	/** The events of a record among those of all; with null, only the latter. */
	String of(Trip trip) {
		List<String> lines = this.events.stream()
			.filter((event) -> !event.isDetail() && (event.trip() == null || event.trip() == trip))
			.map(Event::line)
			.collect(Collectors.toCollection(ArrayList::new));
		int omitted = lines.size() - 2 * LINES_AT_EACH_END;
		if (omitted > 1) {
			lines.subList(LINES_AT_EACH_END, LINES_AT_EACH_END + omitted).clear();
			lines.add(LINES_AT_EACH_END, "... %d more events ...".formatted(omitted));
		}
		return String.join("\n", lines);
	}

	/** All events. */
	List<String> trace() {
		return this.events.stream().map(Event::line).toList();
	}

	private record Event(long millis, Trip trip, boolean isDetail, String format, List<Object> facts) {

		String line() {
			return String.format(Locale.ROOT, "%9.3f s  %s%s", this.millis / 1000.0,
					(this.trip != null) ? "  " + this.trip.name() + " " : "",
					this.format.formatted(this.facts.toArray()));
		}

	}

}
