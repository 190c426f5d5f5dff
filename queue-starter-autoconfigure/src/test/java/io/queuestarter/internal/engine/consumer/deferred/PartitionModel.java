package io.queuestarter.internal.engine.consumer.deferred;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.engine.consumer.host.PartitionMemory;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.consumer.intake.LaneSorter;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.deferred.KeyBudget;
import io.queuestarter.internal.engine.deferred.PartyRule;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.reread.Pass;
import io.queuestarter.internal.engine.room.BacklogStrategies;

/**
 * One partition, its log and its successive owners, with the real intake, ledger, codec
 * and dispatcher. A seed draws each step. Unlike the queue, it defers any key or tenant
 * at any time.
 */
final class PartitionModel {

	private static final TopicPartition ID = new TopicPartition("entries", 0);

	private static final int KEYS = 4;

	private static final int TENANTS = 3;

	private static final int[] METADATA_LIMITS = { 67, 4_096, 1_024, 35, 4_096, 256, 100, 512 };

	private final SplittableRandom random;

	private final NavigableMap<Long, Entry> log = new TreeMap<>();

	private final Map<ConsumerRecord<byte[], byte[]>, Entry> entries = new IdentityHashMap<>();

	/** For each key, the entry that has finished last. */
	private final Map<String, Entry> latest = new HashMap<>();

	/** The length of the commit metadata. Below 100, not all keys fit. */
	private final int metadataLimit;

	/** Whether records have tenants, which share the keys and have further ones. */
	private final boolean hasTenants;

	/** With tenants, it often has room for few keys. */
	private final long maxKeys;

	private List<String> headers;

	private OffsetAndMetadata commit = new OffsetAndMetadata(0);

	private Owner owner;

	private long end;

	private int epoch;

	private boolean mayRepeat;

	int deferrals;

	PartitionModel(long seed, boolean hasTenants) {
		this.hasTenants = hasTenants;
		this.headers = hasTenants ? List.of("tenant") : List.of();
		this.maxKeys = (hasTenants && seed % 3 == 0) ? 6 : 10_000;
		this.random = new SplittableRandom(seed);
		this.metadataLimit = METADATA_LIMITS[Math.floorMod(seed, METADATA_LIMITS.length)];
		this.mayRepeat = this.metadataLimit < 256;
		append(30);
		this.owner = new Owner(stored());
	}

	void step() {
		switch (this.random.nextInt(24)) {
			case 0, 1 -> append(1 + this.random.nextInt(6));
			case 2, 3, 4, 5 -> this.owner.poll(1 + this.random.nextInt(8));
			case 6, 7, 8 -> this.owner.sweep(1 + this.random.nextInt(12));
			case 9, 10, 11 -> defer();
			case 12 ->
				this.owner.table().setBytes(this.random.nextInt(4) * 400L * Math.max(1, this.owner.table().size()));
			case 13, 14, 15 -> commit();
			case 16 -> {
				if (this.random.nextInt(3) == 0) {
					inject(Fault.values()[this.random.nextInt(Fault.values().length)]);
				}
			}
			default -> this.owner.finishOne();
		}
		checkCommit(this.owner.commit());
	}

	private void append(int count) {
		for (int left = count; left > 0; left--) {
			// Aborted and compacted records leave offsets without a record.
			this.end += (this.random.nextInt(4) == 0) ? this.random.nextInt(40) : 0;
			int number = this.random.nextInt(KEYS + 1);
			String key = (number < KEYS) ? "key-" + number : null;
			RecordHeaders names = new RecordHeaders();
			if (this.hasTenants) {
				int tenant = this.random.nextInt(TENANTS);
				key = this.random.nextBoolean() ? key : tenant + "-" + this.random.nextInt(8);
				names.add("tenant", new byte[] { (byte) ('a' + tenant) })
					.add("provider", new byte[] { (byte) ('a' + number % 2) });
			}
			ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(ID.topic(), 0, this.end, 0,
					TimestampType.CREATE_TIME, 5, 0, (key != null) ? key.getBytes(StandardCharsets.UTF_8) : null,
					new byte[0], names, Optional.of(this.epoch));
			Entry entry = new Entry(record, key);
			this.entries.put(record, entry);
			this.log.put(this.end++, entry);
		}
	}

	private void defer() {
		int number = this.random.nextInt(KEYS + 1);
		long digest = Digests.ofKey((number < KEYS) ? ("key-" + number).getBytes(StandardCharsets.UTF_8) : null);
		BacklogTable table = this.owner.table();
		if (!table.mayDefer()) {
			return;
		}
		List<Map.Entry<Long, List<Delivery>>> parties = List.copyOf(table.parties().inLedger().entrySet());
		int before = table.size();
		if (!parties.isEmpty() && this.random.nextBoolean()) {
			Map.Entry<Long, List<Delivery>> party = parties.get(number % parties.size());
			table.parties().defer(party.getKey(), party.getValue());
		}
		else {
			table.keys().defer(Set.of(digest));
		}
		this.deferrals += table.size() - before;
	}

	private void commit() {
		this.commit = this.owner.commit();
	}

	void inject(Fault fault) {
		if (this.hasTenants && this.random.nextInt(4) == 0) {
			this.headers = List.of(List.of("tenant"), List.of("provider"), List.<String>of())
				.get(this.random.nextInt(3));
		}
		switch (fault) {
			case CRASH -> {
				this.mayRepeat = true;
				this.owner = new Owner(stored());
			}
			case REBALANCE -> {
				this.owner.revoke();
				commit();
				this.owner = new Owner(stored());
			}
			case RETURN -> {
				// The commit has failed, but the same instance gets the partition back.
				this.owner.revoke();
				this.owner.partition().ranges().advance();
				this.owner = new Owner(remembered());
			}
			case TRUNCATION -> truncate();
			case TRUNCATION_AND_CRASH -> {
				truncate();
				this.owner = new Owner(stored());
			}
		}
	}

	/** A new leader lacks the newest records, and gets others at their offsets. */
	private void truncate() {
		// Without a known leader epoch, Kafka's client cannot notice that.
		if (this.commit.leaderEpoch().isPresent() && this.owner.partition().reader().range().leaderEpoch() >= 0) {
			long oldEnd = this.end;
			this.end = this.random.nextLong(1, oldEnd + 1);
			this.log.tailMap(this.end).clear();
			this.epoch++;
			this.owner.position = Math.min(this.owner.position, this.end);
			append(1);
			while (this.end <= oldEnd) {
				append(1);
			}
		}
		this.mayRepeat = true;
	}

	/** The progress that the instance has kept, with a commit or before its first. */
	private Progress remembered() {
		PartitionMemory memory = new PartitionMemory();
		this.owner.partition().sent(this.commit);
		memory.rememberLost(this.owner.partition());
		PartitionMemory.Uncommitted uncommitted = memory.takeUncommitted(ID);
		return (uncommitted != null && this.commit.metadata().isEmpty()) ? uncommitted.progress()
				: memory.recall(ID, this.commit, 0);
	}

	private Progress stored() {
		return new Progress(this.commit.offset(), decode(this.commit), this.commit.leaderEpoch().orElse(-1));
	}

	private static AckedSet decode(OffsetAndMetadata commit) {
		return AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow();
	}

	/**
	 * A commit calls only finished records finished, and a prefix of each key. A deferred
	 * key covers all of its other records. Records of a newer leader epoch are left out,
	 * because the next owner distrusts the commit for those.
	 */
	private void checkCommit(OffsetAndMetadata candidate) {
		AckedSet set = decode(candidate);
		Set<String> open = new HashSet<>();
		int known = candidate.leaderEpoch().orElse(Integer.MAX_VALUE);
		for (Entry entry : this.log.values()) {
			long offset = entry.record.offset();
			if (entry.record.leaderEpoch().orElseThrow() > known) {
				return;
			}
			boolean isListed = offset < candidate.offset() || (set.settled().contains(offset)
					&& !set.covers(entry.digest, offset) && !PartyRule.isCovered(set, entry.record));
			if (isListed && (entry.runs == 0 || open.contains(entry.key))) {
				throw new AssertionError(set + " at " + candidate.offset() + " wrongly calls " + entry + " finished");
			}
			// The earlier records of a key may belong to a deferred tenant.
			if (!this.hasTenants && !isListed && set.covers(entry.digest, Long.MAX_VALUE)
					&& !set.covers(entry.digest, offset)) {
				throw new AssertionError(set + " has " + entry + " before the backlog of its key");
			}
			if (!isListed) {
				open.add(entry.key);
			}
		}
	}

	/** Lets the owner finish all records, and checks the result. */
	void finish() {
		for (int round = 0; this.owner.commit().offset() < this.end || this.owner.position < this.end
				|| !this.owner.running.isEmpty(); round++) {
			if (round > 2_000) {
				throw new AssertionError("The partition is stuck at " + this.owner.commit().offset());
			}
			this.owner.poll(10);
			this.owner.sweep(20);
			for (int left = 4; left > 0; left--) {
				this.owner.finishOne();
			}
		}
		Map<String, Entry> newest = new HashMap<>();
		for (Entry entry : this.log.values()) {
			if (entry.runs == 0 || (entry.runs > 1 && !this.mayRepeat)) {
				throw new AssertionError(entry + " has run " + entry.runs + " times");
			}
			newest.put(entry.key, entry);
		}
		// A record that the truncation has removed may have been the last of its key.
		this.latest.forEach((key, entry) -> {
			if (entry != newest.get(key) && this.log.get(entry.record.offset()) == entry) {
				throw new AssertionError(entry + " has run last, and not " + newest.get(key));
			}
		});
	}

	private void finished(Entry entry) {
		entry.runs++;
		Entry before = this.latest.put(entry.key, entry);
		long from = (before != null) ? before.record.offset() + 1 : 0;
		if (this.epoch == 0 && from < entry.record.offset()
				&& this.log.subMap(from, entry.record.offset())
					.values()
					.stream()
					.anyMatch((other) -> Objects.equals(entry.key, other.key))) {
			throw new AssertionError(entry + " has overtaken a record of its key");
		}
	}

	enum Fault {

		CRASH, REBALANCE, RETURN, TRUNCATION, TRUNCATION_AND_CRASH

	}

	private static final class Entry {

		final ConsumerRecord<byte[], byte[]> record;

		final String key;

		final long digest;

		int runs;

		Entry(ConsumerRecord<byte[], byte[]> record, String key) {
			this.record = record;
			this.key = key;
			this.digest = Digests.ofKey(record.key());
		}

		@Override
		public String toString() {
			return this.key + "@" + this.record.offset();
		}

	}

	private record Running(Delivery delivery, int slot) {

	}

	private final class Owner {

		final List<Running> running = new ArrayList<>();

		final Deque<Runnable> workers = new ArrayDeque<>();

		final Dispatcher<Delivery> dispatcher = new Dispatcher<>(100, 0, this.workers::add,
				(delivery, slot) -> !this.running.add(new Running(delivery, slot)), () -> {
				}, DeliveryOrder.of(Ordering.KEY), null, null);

		final Intake intake = new Intake(new IntakeLimits(10_000, 1_000, 1_000_000, 1_000, 1_000_000),
				TopicRole::source, new LaneSorter(ContextRules.NONE, List.of(this.dispatcher), false,
						(delivery) -> !delivery.range().backlogs().holdOr(delivery, () -> {
						})),
				new ByteBudget(1_000_000, () -> {
				}), new IntakeCounts("test"), TimeSource.SYSTEM, () -> {
				});

		long position;

		Owner(Progress progress) {
			this.intake.setStrategies(new BacklogStrategies(Deferring.ON, PartitionModel.this.headers,
					new KeyBudget(PartitionModel.this.maxKeys, new AtomicLong())));
			this.intake.limitCommits(PartitionModel.this.metadataLimit);
			this.intake.begin(ID, progress, null, 0);
			seek();
		}

		OwnedPartition partition() {
			return this.intake.requirePartition(ID);
		}

		BacklogTable table() {
			return this.intake.strategies().tableOf(partition().id());
		}

		/**
		 * As in Kafka's client, the position goes back to the end of the known leader
		 * epoch.
		 */
		private void seek() {
			int known = partition().reader().range().leaderEpoch();
			this.position = PartitionModel.this.log.headMap(partition().reader().next())
				.values()
				.stream()
				.filter((entry) -> known >= 0 && entry.record.leaderEpoch().orElseThrow() > known)
				.mapToLong((entry) -> entry.record.offset())
				.findFirst()
				.orElse(partition().reader().next());
		}

		private List<ConsumerRecord<byte[], byte[]>> read(long from, int count) {
			return PartitionModel.this.log.tailMap(from)
				.values()
				.stream()
				.limit(count)
				.map((entry) -> entry.record)
				.toList();
		}

		void poll(int count) {
			List<ConsumerRecord<byte[], byte[]>> records = read(this.position, count);
			long first = records.isEmpty() ? Long.MAX_VALUE : records.get(0).offset();
			if (first < partition().reader().next() && first > partition().ranges().watermark()
					&& partition().hasDropped()) {
				this.intake.rewind(partition(), first);
				seek();
			}
			else if (!records.isEmpty()) {
				this.position = records.get(records.size() - 1).offset() + 1;
				this.intake.accept(
						new ConsumerRecords<>(Map.of(ID, records), Map.of(ID, new OffsetAndMetadata(this.position))));
			}
			this.intake.proceed(false, Integer.MIN_VALUE);
			new PartyFeeder(this.intake).run(0);
		}

		void sweep(int count) {
			Pass sweep = new Sweeps(this.intake).nextPass(ID);
			if (sweep != null) {
				Deque<ConsumerRecord<byte[], byte[]>> records = new ArrayDeque<>(read(sweep.position(), count));
				sweep.read(sweep.position(), records,
						records.isEmpty() ? PartitionModel.this.end : records.getLast().offset() + 1, 0);
			}
		}

		/** One of the records that have their turn succeeds. */
		void finishOne() {
			while (!this.workers.isEmpty()) {
				this.workers.remove().run();
			}
			if (!this.running.isEmpty()) {
				Running next = this.running.remove(PartitionModel.this.random.nextInt(this.running.size()));
				Entry entry = PartitionModel.this.entries.get(next.delivery().record());
				if (next.delivery().settle(DeliveryState.QUEUED)) {
					finished(entry);
				}
				this.dispatcher.release(next.slot());
			}
		}

		void revoke() {
			partition().ranges().forEachOutstanding(Delivery::release);
		}

		OffsetAndMetadata commit() {
			partition().ranges().advance();
			return partition().ranges().commit().current();
		}

	}

}
