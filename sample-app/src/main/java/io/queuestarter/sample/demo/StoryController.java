package io.queuestarter.sample.demo;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.Profile;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

import io.queuestarter.sample.demo.Ribbon.Cell;
import io.queuestarter.sample.demo.Ribbon.State;

/**
 * Demo {@code --page}. The user runs one of the three listeners at a time, and disturbs
 * the providers with {@link ProvidersController}. The page is in {@code resources/story}.
 */
@RestController
@Profile("page")
@RequestMapping("/story")
class StoryController {

	/** Charges of this time count for rates and waits. */
	private static final Duration RECENT = Duration.ofSeconds(5);

	/** Trips shown below the committed offset, and altogether. */
	private static final int BEHIND = 60;

	private static final int SHOWN = 300;

	private final Stage stage;

	private final Providers providers;

	private final DemoProperties demo;

	private final BacklogController backlog;

	private volatile @Nullable Run run;

	StoryController(Stage stage, Providers providers, DemoProperties demo, BacklogController backlog) {
		this.stage = stage;
		this.providers = providers;
		this.demo = demo;
		this.backlog = backlog;
	}

	/** Starts the story: a plain listener, and Visa is slow. */
	void begin() throws InterruptedException {
		this.providers.of(Card.VISA).set(this.demo.slow(), 0);
		this.backlog.begin();
		listen(Design.NATIVE);
	}

	/** Replaces the running listener. The providers stay as slow as they are. */
	@PostMapping("/listener")
	synchronized void listen(@RequestParam Design design) throws InterruptedException {
		List<Provider.State> before = this.providers.states();
		this.run = null;
		for (Design running : Design.values()) {
			this.stage.close(running);
		}
		Run next = this.stage.open(design);
		for (Provider.State state : before) {
			Card card = Card.find(state.provider()).orElseThrow();
			this.providers.of(card).set(state.latency(), state.failures());
		}
		this.run = next;
	}

	/** Sends a trip that Visa declines until the next repair, and returns its offset. */
	@PostMapping("/poison")
	long poison() {
		Run current = this.run;
		if (current == null) {
			throw new ResponseStatusException(HttpStatus.CONFLICT, "The listener is starting. Try again.");
		}
		this.providers.of(Card.VISA).declinePoison(true);
		return current.slipIn(Provider.POISON_FARE);
	}

	@PostMapping("/repair")
	void repair() {
		this.providers.of(Card.VISA).declinePoison(false);
	}

	/** Shows the running listener, null while one starts. */
	@GetMapping
	@Nullable Scene look() {
		Run current = this.run;
		if (current == null) {
			return null;
		}
		long committed = current.progress().committed();
		List<Cell> cells = current.tally().ribbon().cells(current.start(), committed);
		long end = current.start() + current.tally().sent();
		long from = Math.min(end - SHOWN, committed - BEHIND);
		return new Scene(current.design(), current.start(), committed, end, cells.stream().filter(Cell::isOpen).count(),
				cells.stream().filter((cell) -> cell.state() == State.SKIPPED).count(),
				cells.stream().mapToInt((cell) -> Math.max(0, cell.charged() - 1)).sum(),
				Arrays.stream(Card.values()).map((card) -> customers(card, current.tally(), cells)).toList(),
				cells.stream().filter((cell) -> cell.offset() >= from).limit(SHOWN).toList());
	}

	private Customers customers(Card card, Tally tally, List<Cell> cells) {
		Instant now = Instant.now();
		Tally.Waits waits = tally.waits(card, now.minus(RECENT));
		Duration wait = waits.p95();
		if (wait == null) {
			wait = cells.stream()
				.filter((cell) -> cell.card() == card && cell.isOpen())
				.findFirst()
				.map((cell) -> Duration.between(cell.sent(), now))
				.orElse(Duration.ZERO);
		}
		Provider.State provider = this.providers.of(card).state();
		return new Customers(card, wait.toMillis(), waits.perSecond(RECENT), provider.latency().toMillis(),
				provider.failures());
	}

	/**
	 * What the page shows.
	 *
	 * @param design running listener
	 * @param start offset of its first trip
	 * @param committed its committed offset
	 * @param end offset after the last trip
	 * @param waiting trips neither charged nor skipped
	 * @param skipped trips committed without a charge
	 * @param repeated charges of trips that were already charged
	 * @param customers one per card
	 * @param cells the trips around the committed offset
	 */
	record Scene(Design design, long start, long committed, long end, long waiting, long skipped, long repeated,
			List<Customers> customers, List<Cell> cells) {

	}

	/**
	 * Customers of a card, and their provider.
	 *
	 * @param card the card
	 * @param waited p95 wait of their trips in milliseconds; if none was charged lately,
	 * the age of the oldest
	 * @param perSecond charges per second
	 * @param latency time that a call of the provider takes, in milliseconds
	 * @param failures share of its calls that fail
	 */
	record Customers(Card card, long waited, double perSecond, long latency, double failures) {

	}

}
