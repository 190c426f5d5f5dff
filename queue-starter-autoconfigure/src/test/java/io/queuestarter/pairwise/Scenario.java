package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;

/**
 * What happens in one {@link Life}: its features, its traffic and its faults. All of it
 * is drawn from the seed before the life starts, so nothing that the queue does can
 * change it.
 */
final class Scenario {

	/** Traffic and faults begin within this time. */
	static final long MILLIS = 30_000;

	/** Features of the first deployment. */
	final Set<Feature> firstFeatures;

	final Setup firstSetup;

	/** In the order of their times. */
	final List<Step> steps = new ArrayList<>();

	/** Whether a backlog follows once the queue has come to rest. */
	final boolean endsWithBacklog;

	/** Its size. After refusals, a longer one shows that the limit has recovered. */
	int backlog = 60;

	/** Sends records and merges the dead letters, once the queue has come to rest. */
	final Consumer<World> merge;

	/** Deletes the group at the end of the life, or is null. */
	final Consumer<World> loseOffsets;

	/** The brokers' {@code offset.metadata.max.bytes}. */
	final int metadataLimit;

	private final boolean isCalm;

	private final SplittableRandom random;

	private final Set<Feature> features = EnumSet.noneOf(Feature.class);

	/** The setup without features. */
	private final Setup plain = new Setup();

	private Setup setup;

	/**
	 * Steps are drawn in the order of their times, because a deployment changes later
	 * ones.
	 */
	private final ManualClock clock = new ManualClock();

	private final ManualTimer undrawn = new ManualTimer(this.clock);

	/** A negative seed gives a calm life: it has no fault, and more work than slots. */
	Scenario(long seed) {
		this.isCalm = seed < 0;
		this.random = new SplittableRandom(seed);
		for (Feature feature : Feature.values()) {
			if (isDrawn(feature, seed) && this.features.stream().noneMatch(feature::excludes)) {
				this.features.add(feature);
			}
		}
		this.plain.on(oneOf(1, 2, 2, 3), oneOf(1, 2, 4))
			.with("dispatch.max-in-flight", this.isCalm ? oneOf(4, 8) : oneOf(8, 20, 250))
			.with("timeout", "3s")
			.with("shutdown.drain-timeout", "1s");
		configure();
		this.firstFeatures = this.features.isEmpty() ? Set.of() : EnumSet.copyOf(this.features);
		this.firstSetup = this.setup;
		drawSteps();
		// An ordered partition runs one record at a time, so it shows nothing of the
		// limit.
		this.endsWithBacklog = !"partition".equals(this.setup.keys.get("ordering"));
		List<Trip> last = traffic();
		Function<World, Instance> merging = anyInstance();
		boolean isOrdered = this.setup.keys.containsKey("ordering");
		boolean isBeforeWaiting = isOrdered && happens(50);
		this.merge = (world) -> {
			world.send(last);
			world.merge(merging.apply(world), isBeforeWaiting);
		};
		this.loseOffsets = this.firstFeatures.contains(Feature.LOST_OFFSETS)
				? ((isOrdered && happens(60)) ? drawReset() : drawLostOffsets()) : null;
		if (this.isCalm) {
			this.backlog = 240;
		}
		else {
			drawLongCallsAndRefusals();
		}
		this.metadataLimit = happens(30) ? oneOf(256, 512, 1_000, 1_024) : 4_096;
		if (!this.isCalm && this.firstFeatures.contains(Feature.TENANTS) && happens(50)) {
			drawTenantPause();
		}
	}

	/** Records of that tenant and of another arrive during the pause. */
	private void drawTenantPause() {
		String tenant = any(List.of("a", "a", "d"));
		long millis = oneOf(500, 8_000, 25_000);
		int count = oneOf(10, 150);
		this.steps.add(new Step(this.random.nextLong(MILLIS), "tenant %s is paused for %d ms".formatted(tenant, millis),
				(world) -> {
					world.operator.ifItFits(() -> world.operator.pauseTenant(tenant));
					world.send(count, (trip, number) -> {
						trip.tenant = (number % 3 > 0) ? tenant : "b";
						// Each tenant has many keys of its own, and some that all traffic
						// has.
						trip.key = (number % 5 == 0) ? "k" + number % 3 : trip.tenant + number % 40;
					});
					world.later(millis, () -> world.operator.resumeTenant(tenant));
				}));
		this.steps.sort(Comparator.comparingLong(Step::millis));
	}

	private boolean isDrawn(Feature feature, long seed) {
		if (!this.isCalm) {
			return happens(40);
		}
		// Order leaves tenants little to share, so calm lives take turns.
		Set<Feature> certain = (seed % 2 == 0) ? Set.of(Feature.ORDERING)
				: Set.of(Feature.TENANTS, Feature.SLOW_TENANT);
		return certain.contains(feature) || (Feature.CALM.contains(feature) && happens(40));
	}

	/** They are rarer than features, because calls of minutes prolong a life. */
	private void drawLongCallsAndRefusals() {
		if (happens(15)) {
			int count = oneOf(1, 3);
			long millis = oneOf(60_000, 60_000, 120_000);
			this.steps.add(new Step(this.random.nextLong(MILLIS), "%d calls will take %d ms".formatted(count, millis),
					(world) -> world.send(count, (trip, number) -> {
						trip.key = "k" + number;
						trip.millis = millis;
						trip.extendsTimeout = true;
					})));
		}
		if (happens(15)) {
			String tenant = any(List.of("a", "d"));
			long millis = oneOf(500, 5_000, 25_000);
			int count = oneOf(10, 150);
			this.backlog = 200;
			this.steps.add(new Step(this.random.nextLong(MILLIS),
					"the service of %s is busy for %d ms".formatted(tenant, millis), (world) -> {
						world.busyUntil.put(tenant, world.millis() + millis);
						world.send(count, (trip, number) -> trip.tenant = (number % 3 > 0) ? tenant : "b");
					}));
		}
		if (happens(this.firstFeatures.contains(Feature.ORDERING) ? 60 : 10)) {
			drawBlockingCalls();
		}
		if (this.firstFeatures.contains(Feature.ORDERING) && happens(40)) {
			this.steps.add(0, new Step(0, "the sources keep their records for a minute", Deletions::keepForAMinute));
		}
		this.steps.sort(Comparator.comparingLong(Step::millis));
	}

	/** Further records of their keys follow, and the group may change meanwhile. */
	private void drawBlockingCalls() {
		int keys = oneOf(1, 3);
		long millis = oneOf(2_500, 6_000, 12_000);
		long start = this.random.nextLong(MILLIS);
		this.steps.add(new Step(start, "%d calls will ignore their interrupt for %d ms".formatted(keys, millis),
				(world) -> world.send(4 * keys, (trip, number) -> {
					trip.key = "k" + number % keys;
					trip.partition = number % keys % world.kafka.partitions(World.TOPIC).size();
					trip.blockMillis = (number < keys) ? millis : 0;
				})));
		Function<World, Instance> choice = anyInstance();
		if (happens(60)) {
			this.steps.add(new Step(start + oneOf(500, 4_000, 9_000), "an instance joins, or is replaced", (world) -> {
				if (world.instances.size() > 1) {
					world.leave(choice.apply(world));
				}
				world.join();
			}));
		}
	}

	/**
	 * Under {@code latest}, only scheduled records are unfinished, and nothing may run
	 * again.
	 */
	private Consumer<World> drawLostOffsets() {
		boolean isLatest = happens(92);
		int count = oneOf(0, 5, 30);
		long later = oneOf(15_000, 28_000);
		return (world) -> {
			world.runUntil(MILLIS * 10, world.rules::isCalm);
			if (!isLatest) {
				world.faults.expectEachCopyAgain((trip) -> true);
			}
			else if (count > 0) {
				world.send(count, (trip, number) -> trip.due = world.millis() + later + 100L * number);
				world.run(later - 4_000);
			}
			world.faults.loseOffsets(isLatest ? OffsetReset.EXPLICIT_LATEST : OffsetReset.BY_CLIENT);
		};
	}

	/**
	 * An operator rebuilds what an ordered queue has written, and an instance may crash
	 * meanwhile.
	 */
	private Consumer<World> drawReset() {
		long crashMillis = oneOf(0, 300, 1_500);
		boolean withEpoch = happens(50);
		Function<World, Instance> choice = anyInstance();
		return (world) -> {
			world.runUntil(MILLIS * 10, world.rules::isCalm);
			world.faults.resetToEarliest(withEpoch);
			if (crashMillis > 0) {
				world.run(crashMillis);
				world.kill(choice.apply(world));
				world.rules.killed();
			}
		};
	}

	private void configure() {
		this.setup = this.plain.copy();
		this.features.forEach((feature) -> feature.configure(this.setup, this.random));
	}

	private void drawSteps() {
		for (int count = 2 + this.random.nextInt(6); count > 0; count--) {
			later(this.random.nextLong(MILLIS), this::send);
		}
		for (int count = this.isCalm ? 0 : this.random.nextInt(4); count > 0; count--) {
			later(this.random.nextLong(MILLIS), this::disturb);
		}
		if (has(Feature.FRESH_FIRST)) {
			fallBehind();
		}
		sometime(Feature.PARTIAL_HANGS, this::hang);
		sometime(Feature.PROVIDER_DOWN, this::failProvider);
		sometime(Feature.KILLS, () -> kill(oneOf(2, 3, 4, 8), oneOf(1_500, 3_000)));
		sometime(Feature.CUT_OFF, this::cutOff);
		sometime(Feature.DEPLOYMENT, this::deploy);
		sometime(Feature.LATE_COMMANDS, () -> pause("", oneOf(500, 15_000)));
		sometime(Feature.LIVE_LIMITS, () -> limit(LiveSetting.MAX_IN_FLIGHT, oneOf(8, 12, 300)));
		sometime(Feature.CLOCKS, this::changeClock);
		sometime(Feature.BROKEN_CONSUMER, this::breakConsumer);
		sometime(Feature.SILENT_WRITES, this::withholdAnswers);
		sometime(Feature.BAD_PRODUCER, this::sendUnreadable);
		sometime(Feature.RETRY_ALL,
				() -> step("an operator retries all", (world) -> world.operator.ifItFits(world.operator::retryAll)));
		for (List<Long> delays = this.undrawn.delaysNanos(); !delays.isEmpty(); delays = this.undrawn.delaysNanos()) {
			this.clock.advance(Duration.ofNanos(delays.get(0)));
			this.undrawn.runDue();
		}
	}

	/** A large jump is corrected soon, and a small skew stays. */
	private void changeClock() {
		long offset = oneOf(-3_600_000, -300_000, -6_000, 6_000, 300_000, 7_200_000);
		long millis = oneOf(3_000, 30_000);
		Function<World, Instance> choice = anyInstance();
		step("a clock jumps", (world) -> {
			Instance instance = choice.apply(world);
			world.faults.setClock(instance, offset);
			if (Math.abs(offset) > MILLIS) {
				// recipes/reminder.md: the broker refuses such timestamps.
				if (offset > 3_600_000) {
					world.rules.writesFail(millis);
				}
				world.plan(millis, () -> world.faults.setClock(instance, 0));
			}
		});
		later(oneOf(0, 2_000), this::send);
	}

	private void breakConsumer() {
		Function<World, Instance> choice = anyInstance();
		step("a consumer has a fatal error", (world) -> world.faults.breakConsumer(choice.apply(world)));
	}

	private void withholdAnswers() {
		boolean isOutage = happens(85);
		long millis = isOutage ? oneOf(2_000, 20_000) : 80_000;
		step("writes get no answer for %d ms".formatted(millis),
				(world) -> world.faults.withholdAnswers(millis, isOutage));
	}

	private void sendUnreadable() {
		int count = oneOf(3, 15, 150);
		step(count + " records are unreadable",
				(world) -> world.send(count, (trip, number) -> trip.isUnreadable = true));
	}

	private void send() {
		List<Trip> trips = traffic();
		step("%d records are sent to %s".formatted(trips.size(), trips.get(0).topic), (world) -> world.send(trips));
	}

	/** The due time of each record counts from when it is sent. */
	private List<Trip> traffic() {
		int count = oneOf(1, 10, 40, 150);
		String topic = any(this.setup.topics);
		String tenant = any(List.of("a", "a", "b", "c"));
		long due = has(Feature.SCHEDULE) ? oneOf(500, 3_000, 13_000, 30_000, 45_000) : 0;
		int scheduled = oneOf(0, 10, 100);
		int troubled = oneOf(0, 2, 10);
		int keys = oneOf(3, 50);
		List<Trip> trips = new ArrayList<>();
		for (int number = 0; number < count; number++) {
			Trip trip = new Trip();
			trip.topic = topic;
			trip.partition = number % this.setup.partitions;
			trip.tenant = happens(80) ? tenant : "d";
			trip.key = happens(90) ? "k" + this.random.nextInt(keys) : null;
			trip.lane = (has(Feature.LANES) && happens(40)) ? "test" : trip.lane;
			trip.zone = has(Feature.ZONES) ? any(List.of("east", "west")) : null;
			trip.due = (due > 0 && happens(scheduled)) ? due + oneOf(0, 0, 0, 700) : 0;
			trip.millis = has(Feature.ASYNCHRONOUS) ? oneOf(1, 100, 300) : 0;
			trip.millis = (has(Feature.SLOW_TENANT) && trip.tenant.equals("a")) ? 1_000 : trip.millis;
			trip.isPoison = happens(troubled);
			// A few such records fill a small buffer, so that they must wait in the log.
			trip.bytes = (trip.isPoison && this.setup.keys.containsKey("ordering")) ? 3_000 : trip.bytes;
			trip.retryAfter = (happens(troubled) && happens(50))
					? oneOf(200, 2_500, has(Feature.LONG_DELAYS) ? 70_000 : 14_000) : 0;
			trip.hangs = !this.isCalm && happens(troubled) && happens(20);
			trip.decodeMillis = (has(Feature.SLOW_DECODING) && this.random.nextInt(150) == 0)
					? oneOf(1_000, 4_000, 12_000) : 0;
			trip.looksLikeOutage = has(Feature.GIVE_UP) && happens(troubled) && happens(20);
			trips.add(trip);
		}
		return trips;
	}

	private void disturb() {
		long millis = oneOf(500, 5_000, 25_000);
		switch (this.random.nextInt(8)) {
			case 0 -> pause("", millis);
			case 1 -> pause(any(this.setup.topics) + "-" + this.random.nextInt(this.setup.partitions), millis);
			case 2 -> pause(has(Feature.LANES) ? any(List.of("test", "default")) : "", millis);
			case 3 -> failService(millis);
			case 4 -> refuseWrites(millis);
			case 5 -> replace("leaves", World::leave);
			case 6 -> replace("crashes", World::crash);
			default -> step("an instance joins, unless there are three", (world) -> {
				if (world.instances.size() < 3) {
					world.join();
				}
			});
		}
	}

	/** A pause leaves a backlog, and an operator may switch off and on meanwhile. */
	private void fallBehind() {
		pause("", 4_000);
		for (int count = 0; count < 6; count++) {
			later((count < 3) ? 0 : 3_000 + this.random.nextLong(6_000), this::send);
		}
		for (int count = oneOf(0, 0, 1, 3); count > 0; count--) {
			String value = happens(60) ? "off" : "PT1S";
			later(this.random.nextLong(MILLIS / 2), () -> step("fresh-first is " + value,
					(world) -> world.operator.ifItFits(() -> world.operator.limit(LiveSetting.FRESH_FIRST, value))));
		}
	}

	/** Tenant d has a fifth of all records. */
	private void hang() {
		long millis = oneOf(5_000, 25_000, 40_000);
		step("the service of d hangs for %d ms".formatted(millis), (world) -> {
			world.hanging.add("d");
			world.rules.disturbed(millis + world.settings.properties().timeout().toMillis());
			world.plan(millis, world.hanging::clear);
		});
		send();
	}

	/** A bad liveness probe kills the newest instance soon after each start. */
	private void kill(int count, long lifeMillis) {
		if (count > 0) {
			send();
			step("the newest instance is killed", (world) -> {
				world.crash(world.instances.get(world.instances.size() - 1));
				world.join();
				world.rules.killed();
			});
			later(World.SESSION_MILLIS + lifeMillis, () -> kill(count - 1, lifeMillis));
		}
	}

	private void cutOff() {
		long millis = oneOf(2_000, 2_800, 5_000, 25_000);
		Function<World, Instance> choice = anyInstance();
		send();
		later(oneOf(100, 300, 1_000), () -> step("an instance is cut off for %d ms".formatted(millis), (world) -> {
			Instance instance = choice.apply(world);
			world.cutOff(instance, millis);
			world.plan(millis, () -> world.reconnect(instance));
		}));
	}

	/** All instances stop, and start with some features more or less. */
	private void deploy() {
		for (Feature feature : Feature.values()) {
			// Priorities have topics of their own; only a broker tells of removed ones.
			// Without GIVE_UP, its failing records would prolong the life by an hour.
			boolean mayChange = feature != Feature.PRIORITY && feature != Feature.GIVE_UP;
			if (mayChange && happens(25) && !this.features.remove(feature)
					&& this.features.stream().noneMatch(feature::excludes)) {
				this.features.add(feature);
			}
		}
		configure();
		Setup next = this.setup;
		step("a deployment brings " + this.features + " with " + next.keys, (world) -> world.deploy(next));
	}

	private void pause(String target, long millis) {
		step("%s is paused for %d ms".formatted(target.isEmpty() ? "the queue" : target, millis), (world) -> {
			if (target.isEmpty()) {
				// A pause of the whole queue always fits.
				world.operator.pause(target);
			}
			else {
				world.operator.ifItFits(() -> world.operator.pause(target));
			}
			world.later(millis, () -> world.operator.resume(target));
		});
	}

	private void limit(LiveSetting setting, int value) {
		long millis = oneOf(2_000, 25_000);
		step("%s is %d for %d ms".formatted(setting.id(), value, millis), (world) -> {
			world.operator.ifItFits(() -> world.operator.limit(setting, value));
			world.plan(millis, () -> world.operator.resume(setting.target("")));
		});
		later(millis / 2, this::send);
	}

	private void failService(long millis) {
		step("the service of a is down for %d ms".formatted(millis), (world) -> {
			world.down.add("a");
			world.later(millis, () -> {
				world.down.remove("a");
				world.rules.disturbed(0);
			});
		});
	}

	/**
	 * One partition gets enough records of provider e for a pause, mixed with healthy
	 * ones or ahead of them.
	 */
	private void failProvider() {
		long millis = oneOf(5_000, 25_000);
		boolean isMixed = happens(50);
		step("the service of e is down for %d ms".formatted(millis), (world) -> {
			world.down.add("e");
			world.send(90, (trip, number) -> {
				boolean isHealthy = isMixed ? number % 3 == 0 : number >= 60;
				trip.partition = 0;
				trip.tenant = isHealthy ? "b" : "e";
				trip.millis = isHealthy ? 100 : 0;
			});
			world.plan(millis, () -> {
				world.down.remove("e");
				world.rules.disturbed(0);
			});
		});
	}

	/** The queue repeats a write after up to 30 seconds. */
	private void refuseWrites(long millis) {
		step("writes are refused for %d ms".formatted(millis), (world) -> {
			world.kafka.refuses = (topic) -> true;
			world.rules.writesFail(millis);
			world.later(millis, () -> world.kafka.refuses = (topic) -> false);
		});
	}

	private void replace(String how, BiConsumer<World, Instance> end) {
		Function<World, Instance> choice = anyInstance();
		boolean isReplaced = happens(50);
		step("an instance " + how, (world) -> {
			end.accept(world, choice.apply(world));
			if (world.instances.isEmpty() || isReplaced) {
				world.join();
			}
		});
	}

	private void sometime(Feature fault, Runnable draw) {
		if (has(fault)) {
			later(this.random.nextLong(MILLIS), draw);
		}
	}

	private void later(long millis, Runnable draw) {
		this.undrawn.schedule(draw, millis, TimeUnit.MILLISECONDS);
	}

	private void step(String text, Consumer<World> action) {
		this.steps.add(new Step(this.clock.nanoTime() / 1_000_000, text, action));
	}

	private boolean has(Feature feature) {
		return this.features.contains(feature);
	}

	private Function<World, Instance> anyInstance() {
		double share = this.random.nextDouble();
		return (world) -> world.instances.get((int) (share * world.instances.size()));
	}

	private <T> T any(List<T> values) {
		return values.get(this.random.nextInt(values.size()));
	}

	private int oneOf(int... values) {
		return values[this.random.nextInt(values.length)];
	}

	private boolean happens(int percent) {
		return this.random.nextInt(100) < percent;
	}

	/**
	 * One event.
	 *
	 * @param millis its time since the start
	 * @param text how the history describes it
	 * @param action lets it happen
	 */
	record Step(long millis, String text, Consumer<World> action) {

	}

}
