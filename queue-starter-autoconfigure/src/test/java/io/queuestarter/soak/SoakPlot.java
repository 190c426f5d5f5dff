package io.queuestarter.soak;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.queuestarter.soak.check.FaultKind;
import io.queuestarter.soak.check.History;
import io.queuestarter.soak.check.History.Fault;
import io.queuestarter.soak.check.History.Resource;
import io.queuestarter.soak.check.History.Sent;

/**
 * Draws faults, waiting times and resources over one time axis. It writes SVG itself,
 * because chart libraries need fonts, which a JDK on a server often lacks.
 */
final class SoakPlot {

	private static final List<String> COLOURS = List.of("#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9",
			"#d55e00", "#555555", "#882255", "#999933");

	private static final int LEFT = 130;

	private static final int WIDTH = 820;

	private static final int PANEL_HEIGHT = 100;

	private static final int ROW_HEIGHT = 15;

	private final StringBuilder svg = new StringBuilder();

	private final History history;

	private final long start;

	private final long millis;

	/** Where the next panel begins. */
	private int top = 44;

	SoakPlot(History history) {
		this.history = history;
		this.start = history.start();
		this.millis = Math.max(1, history.end() - this.start);
	}

	String draw(String title) {
		text(LEFT, 26, "font-size='16' font-weight='bold'", title);
		drawFaults();
		drawPanel("Longest wait for the first call, in seconds", longestWaits());
		drawPanel("Heap after a collection, in MB", samplesOf(Resource.HEAP));
		drawPanel("Threads", samplesOf(Resource.THREADS));
		drawPanel("Connections to brokers and database, between faults", samplesOf(Resource.CONNECTIONS));
		long stepMinutes = (long) roundUp(this.millis / 60_000.0 / 12);
		for (long minute = 0; minute * 60_000 <= this.millis; minute += stepMinutes) {
			text(x(this.start + minute * 60_000), this.top + 18, "text-anchor='middle'", minute + " min");
		}
		return String.format(Locale.ROOT,
				"<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif' font-size='12'>%n<rect width='100%%' height='100%%' fill='white'/>%n%s</svg>%n",
				LEFT + WIDTH + 100, this.top + 32, this.svg);
	}

	private void drawFaults() {
		for (FaultKind kind : FaultKind.values()) {
			gridLine(this.top + 5, kind.label());
			for (Fault fault : this.history.faults()) {
				if (fault.kind() == kind) {
					add("<rect x='%.1f' y='%d' width='%.1f' height='10' fill='#555'/>", x(fault.start()), this.top,
							Math.max(2, x(fault.end()) - x(fault.start())));
				}
			}
			this.top += ROW_HEIGHT;
		}
	}

	private void drawPanel(String title, Map<String, Map<Long, Double>> series) {
		text(LEFT, this.top + 26, "font-weight='bold'", title);
		int bottom = this.top + 36 + PANEL_HEIGHT;
		double highest = series.values().stream().flatMap((points) -> points.values().stream()).reduce(1.0, Math::max);
		double step = roundUp(highest / 5);
		double max = step * Math.ceil(highest / step);
		for (double value = 0; value <= max; value += step) {
			gridLine(bottom - PANEL_HEIGHT * value / max, Long.toString(Math.round(value)));
		}
		int index = 0;
		for (Map.Entry<String, Map<Long, Double>> line : series.entrySet()) {
			String colour = COLOURS.get(index++);
			String points = line.getValue()
				.entrySet()
				.stream()
				.filter((point) -> point.getKey() >= this.start && point.getKey() <= this.start + this.millis)
				.map((point) -> String.format(Locale.ROOT, "%.1f,%.1f", x(point.getKey()),
						bottom - PANEL_HEIGHT * point.getValue() / max))
				.collect(Collectors.joining(" "));
			add("<polyline fill='none' stroke='%s' points='%s'/>", colour, points);
			text(LEFT + WIDTH + 10, bottom - PANEL_HEIGHT + index * ROW_HEIGHT, "fill='" + colour + "'", line.getKey());
		}
		this.top = bottom;
	}

	/**
	 * A wait begins when the record is acknowledged and due. Each point stands for the
	 * waits that began in two pixels of time.
	 */
	private Map<String, Map<Long, Double>> longestWaits() {
		Map<String, Map<Long, Double>> series = new TreeMap<>();
		long slice = Math.max(1000, 2 * this.millis / WIDTH);
		for (Sent sent : this.history.sent()) {
			long ready = sent.ready();
			this.history.callsOf(sent.id())
				.stream()
				.findFirst()
				.ifPresent((call) -> series.computeIfAbsent(sent.id().queue(), (queue) -> new TreeMap<>())
					.merge(ready - ready % slice, Math.max(0, call.start() - ready) / 1000.0, Math::max));
		}
		return series;
	}

	private Map<String, Map<Long, Double>> samplesOf(Resource resource) {
		Map<String, Map<Long, Double>> series = new TreeMap<>();
		this.history.samples()
			.stream()
			.filter((sample) -> sample.resource() == resource)
			.forEach((sample) -> series.computeIfAbsent("instance " + sample.instance(), (name) -> new TreeMap<>())
				.put(sample.time(), sample.value()));
		return series;
	}

	/** Returns the first of 1, 2, 5, 10, 20, 50 and so on that is at least the value. */
	private static double roundUp(double value) {
		double power = Math.pow(10, Math.floor(Math.log10(Math.max(1, value))));
		return Stream.of(1, 2, 5, 10)
			.map((factor) -> factor * power)
			.filter((round) -> round >= value)
			.findFirst()
			.orElseThrow();
	}

	private double x(long time) {
		return LEFT + WIDTH * Math.min(1, (double) (time - this.start) / this.millis);
	}

	private void gridLine(double y, String label) {
		add("<path d='M%d %.1fh%d' stroke='#ddd'/>", LEFT, y, WIDTH);
		text(LEFT - 8, y + 4, "text-anchor='end'", label);
	}

	private void text(double x, double y, String attributes, String text) {
		add("<text x='%.1f' y='%.1f' %s>%s</text>", x, y, attributes, text);
	}

	private void add(String element, Object... values) {
		this.svg.append(String.format(Locale.ROOT, element, values)).append('\n');
	}

}
