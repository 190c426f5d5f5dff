package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;

import io.queuestarter.internal.control.commands.LiveSetting;

/**
 * One run of the simulation. Its seed draws the features, the traffic and the faults.
 */
final class Life {

	private static final long MILLIS = 30_000;

	/** In an ordered partition, long delays follow each other. */
	private static final long LONGEST_MILLIS = 6_000_000;

	/** Features that were drawn. */
	final Set<Feature> features = EnumSet.noneOf(Feature.class);

	private final long seed;

	private final Feature last;

	private final SplittableRandom random;

	private Setup setup = new Setup();

	/** The setup without features. */
	private final Setup plain;

	private final List<String> story = new ArrayList<>();

	private World world;

	/** End of the last fault that may outlast the traffic. */
	private long faultsUntil;

	/**
	 * A further feature changes what a seed draws, so a life names the last one to draw.
	 */
	Life(long seed, Feature last) {
		this.last = last;
		this.seed = seed;
		this.random = new SplittableRandom(seed);
		for (Feature feature : EnumSet.range(Feature.values()[0], last)) {
			if (happens(40) && this.features.stream().noneMatch(feature::excludes)) {
				this.features.add(feature);
			}
		}
		this.setup.on(oneOf(1, 2, 2, 3), oneOf(1, 2, 4))
			.with("dispatch.max-in-flight", oneOf(8, 20, 250))
			.with("timeout", "3s")
			.with("shutdown.drain-timeout", "1s");
		this.plain = this.setup.copy();
		this.features.forEach((feature) -> feature.configure(this.setup, this.random));
	}

	void run() {
		try {
			this.world = new World(this.setup, this.random);
			for (int count = 2 + this.random.nextInt(6); count > 0; count--) {
				this.world.later(this.random.nextLong(MILLIS), this::send);
			}
			for (int count = this.random.nextInt(4); count > 0; count--) {
				this.world.later(this.random.nextLong(MILLIS), this::disturb);
			}
			if (has(Feature.FRESH_FIRST)) {
				fallBehind();
			}
			sometime(Feature.PARTIAL_HANGS, this::hang);
			sometime(Feature.KILLS, () -> kill(oneOf(2, 3, 4, 8), oneOf(1_500, 3_000)));
			sometime(Feature.CUT_OFF, this::cutOff);
			sometime(Feature.DEPLOYMENT, this::deploy);
			this.world.operator.isHeardAtOnce = !has(Feature.LATE_COMMANDS);
			sometime(Feature.LATE_COMMANDS, () -> pause("", oneOf(500, 15_000)));
			sometime(Feature.LIVE_LIMITS, () -> limit(LiveSetting.MAX_IN_FLIGHT, oneOf(8, 12, 300)));
			sometime(Feature.BAD_PRODUCER, this::sendUnreadable);
			sometime(Feature.RETRY_ALL, this.world.operator::retryAll);
			this.world.later(600_000, this::giveUpPaused);
			this.world.run(MILLIS);
			this.world.runUntil(LONGEST_MILLIS, () -> this.world.millis() > this.faultsUntil);
			finish();
			if (this.world.trips.stream().anyMatch((trip) -> trip.letter != null)) {
				send();
				this.world.merge(anyInstance());
				finish();
			}
		}
		catch (RuntimeException | AssertionError ex) {
			throw new AssertionError("%s%n-Dqueue.life=%d -Dqueue.last-feature=%s has %s%n%s%n%s".formatted(ex,
					this.seed, this.last, this.features, this.setup, String.join("\n", this.story)), ex);
		}
	}

	private void finish() {
		this.world.finish(LONGEST_MILLIS);
		if (this.world.hasReports) {
			this.world.runUntil(LONGEST_MILLIS, () -> !this.world.kafka.refuses.test(World.REPORTS));
			this.world.run(ControlRules.REPORT_MILLIS);
			this.world.rules.outcomes.atRest();
			this.world.rules.requireKept();
		}
	}

	private void sendUnreadable() {
		int count = oneOf(3, 15, 150);
		note("%d records are unreadable", count);
		this.world.send(count, (trip, number) -> trip.isUnreadable = true);
	}

	private void send() {
		int count = oneOf(1, 10, 40, 150);
		String topic = any(this.setup.topics);
		String tenant = any(List.of("a", "a", "b", "c"));
		long due = has(Feature.SCHEDULE) ? this.world.millis() + oneOf(500, 3_000, 13_000, 30_000, 45_000) : 0;
		int scheduled = oneOf(0, 10, 100);
		int troubled = oneOf(0, 2, 10);
		int keys = oneOf(3, 50);
		note("%d records of %s in %s, %d%% due at %d", count, tenant, topic, scheduled, due);
		this.world.send(count, (trip, number) -> {
			trip.topic = topic;
			trip.tenant = happens(80) ? tenant : "d";
			trip.key = happens(90) ? "k" + this.random.nextInt(keys) : null;
			trip.lane = (has(Feature.LANES) && happens(40)) ? "test" : trip.lane;
			trip.zone = has(Feature.ZONES) ? any(List.of("east", "west")) : null;
			trip.due = (due > 0 && happens(scheduled)) ? due + oneOf(0, 0, 0, 700) : 0;
			trip.millis = has(Feature.ASYNCHRONOUS) ? oneOf(1, 100, 300) : 0;
			trip.millis = (has(Feature.SLOW_TENANT) && trip.tenant.equals("a")) ? 1_000 : trip.millis;
			trip.isPoison = happens(troubled);
			trip.retryAfter = (happens(troubled) && happens(50))
					? oneOf(200, 2_500, has(Feature.LONG_DELAYS) ? 70_000 : 14_000) : 0;
			trip.hangs = happens(troubled) && happens(20);
		});
	}

	private void disturb() {
		long millis = oneOf(500, 5_000, 25_000);
		switch (this.random.nextInt(8)) {
			case 0 -> pause("", millis);
			case 1 -> pause(any(this.setup.topics) + "-" + this.random.nextInt(this.setup.partitions), millis);
			case 2 -> pause(has(Feature.LANES) ? any(List.of("test", "default")) : "", millis);
			case 3 -> failService(millis);
			case 4 -> refuseWrites(millis);
			case 5 -> replace("leaves", this.world::leave);
			case 6 -> replace("crashes", this.world::crash);
			default -> {
				if (this.world.instances.size() < 3) {
					note("an instance joins");
					this.world.join();
				}
			}
		}
	}

	/** A pause leaves a backlog, and an operator may switch off and on meanwhile. */
	private void fallBehind() {
		pause("", 4_000);
		for (int count = 0; count < 6; count++) {
			this.world.later((count < 3) ? 0 : 3_000 + this.random.nextLong(6_000), this::send);
		}
		for (int count = oneOf(0, 0, 1, 3); count > 0; count--) {
			String value = happens(60) ? "off" : "PT1S";
			this.world.later(this.random.nextLong(MILLIS / 2), () -> {
				note("fresh-first is %s", value);
				this.world.operator.limit(LiveSetting.FRESH_FIRST, value);
			});
		}
	}

	/**
	 * Only a success ends a pause, so bad records alone need an operator: failures.md,
	 * "Pauses". The rules still object if a healthy record is among them.
	 */
	private void giveUpPaused() {
		this.world.instances.forEach((instance) -> instance.queue.giveUpPaused(false));
	}

	private void sometime(Feature fault, Runnable event) {
		if (has(fault)) {
			this.world.later(this.random.nextLong(MILLIS), event);
		}
	}

	/** Tenant d has a fifth of all records. */
	private void hang() {
		long millis = oneOf(5_000, 25_000, 40_000);
		note("the service of d hangs for %d", millis);
		this.world.hanging.add("d");
		this.world.rules.disturbed(millis + this.world.settings.properties().timeout().toMillis());
		lasts(millis, this.world.hanging::clear);
		send();
	}

	/** A bad liveness probe kills the newest instance soon after each start. */
	private void kill(int count, long lifeMillis) {
		if (count > 0) {
			note("an instance is killed");
			send();
			this.world.crash(this.world.instances.get(this.world.instances.size() - 1));
			this.world.join();
			this.world.rules.killed();
			lasts(World.SESSION_MILLIS + lifeMillis, () -> kill(count - 1, lifeMillis));
		}
	}

	private void cutOff() {
		long millis = oneOf(2_000, 2_800, 5_000, 25_000);
		note("an instance is cut off for %d", millis);
		send();
		Instance instance = anyInstance();
		lasts(oneOf(100, 300, 1_000), () -> {
			this.world.cutOff(instance, millis);
			lasts(millis, () -> this.world.reconnect(instance));
		});
	}

	private void lasts(long millis, Runnable end) {
		this.faultsUntil = Math.max(this.faultsUntil, this.world.millis() + millis + 1_000);
		this.world.later(millis, end);
	}

	/** All instances stop, and start with some features more or less. */
	private void deploy() {
		for (Feature feature : EnumSet.range(Feature.values()[0], this.last)) {
			// Priorities have topics of their own; only a broker tells of removed ones.
			if (feature != Feature.PRIORITY && happens(25) && !this.features.remove(feature)
					&& this.features.stream().noneMatch(feature::excludes)) {
				this.features.add(feature);
			}
		}
		note("%s is replaced", this.setup);
		this.setup = this.plain.copy();
		this.features.forEach((feature) -> feature.configure(this.setup, this.random));
		this.world.deploy(this.setup, this.random);
	}

	private void pause(String target, long millis) {
		note("'%s' is paused for %d", target, millis);
		this.world.operator.pause(target);
		this.world.later(millis, () -> this.world.operator.resume(target));
	}

	private void limit(LiveSetting setting, int value) {
		long millis = oneOf(2_000, 25_000);
		note("%s is %d for %d", setting, value, millis);
		this.world.operator.limit(setting, value);
		this.world.later(millis / 2, this::send);
		lasts(millis, () -> this.world.operator.resume(setting.target("")));
	}

	private void failService(long millis) {
		note("the service of a is down for %d", millis);
		this.world.down.add("a");
		this.world.later(millis, () -> {
			this.world.down.clear();
			this.world.rules.disturbed(0);
		});
	}

	/** The queue repeats a write after up to 30 seconds. */
	private void refuseWrites(long millis) {
		note("writes are refused for %d", millis);
		this.world.kafka.refuses = (topic) -> true;
		this.world.rules.writesFail(millis);
		this.world.later(millis, () -> this.world.kafka.refuses = (topic) -> false);
	}

	private void replace(String how, Consumer<Instance> end) {
		note("an instance " + how);
		end.accept(anyInstance());
		if (this.world.instances.isEmpty() || happens(50)) {
			this.world.join();
		}
	}

	private boolean has(Feature feature) {
		return this.features.contains(feature);
	}

	private Instance anyInstance() {
		return any(this.world.instances);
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

	private void note(String format, Object... facts) {
		this.story.add(this.world.millis() + " ms: " + format.formatted(facts));
	}

}
