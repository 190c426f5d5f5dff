package io.queuestarter.soak.service;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueRejectException;

/**
 * The application under test. It writes the start and end of each call to a file. It uses
 * no class of the tests outside its package, so that it can be packaged alone.
 */
@EnableAutoConfiguration
@EnableScheduling
public class SoakService {

	private final AtomicLong callIds = new AtomicLong();

	private final JdbcTemplate jdbc;

	private final QueueOutbox outbox;

	/** Counts by name, which show where threads pile up. No rule reads them. */
	private final HistoryFile threads;

	private final String instance;

	private final HistoryFile calls;

	private final HistoryFile samples;

	SoakService(JdbcTemplate jdbc, QueueOutbox outbox, Environment environment) throws IOException {
		Path folder = Path.of(environment.getRequiredProperty("soak.folder"));
		String process = environment.getRequiredProperty("soak.process");
		this.jdbc = jdbc;
		this.outbox = outbox;
		this.threads = new HistoryFile(folder.resolve("threads-" + process + ".txt"));
		this.instance = environment.getRequiredProperty("soak.instance");
		this.calls = new HistoryFile(folder.resolve("calls-" + process + ".txt"));
		this.samples = new HistoryFile(folder.resolve("samples-" + process + ".txt"));
	}

	public static void main(String[] args) {
		ProcessHandle.current().parent().orElseThrow().onExit().thenRun(() -> Runtime.getRuntime().halt(1));
		SpringApplication.run(SoakService.class, args);
	}

	@QueueListener(id = Workload.UNORDERED, topics = Workload.UNORDERED, groupId = Workload.UNORDERED)
	void unordered(String number) throws InterruptedException {
		call(Workload.UNORDERED, number, 0, (parsed) -> {
		});
	}

	@QueueListener(id = Workload.ORDERED, topics = Workload.ORDERED, groupId = Workload.ORDERED, ordering = "key",
			maxAttempts = "10")
	void ordered(String number, QueueContext context) throws InterruptedException {
		call(Workload.ORDERED, number, context.mergeCount(),
				(parsed) -> failAsPlanned(Workload.ORDERED, parsed, context));
	}

	@QueueListener(id = Workload.LEDGER, topics = Workload.LEDGER, groupId = Workload.LEDGER, ordering = "key",
			dlq = "none")
	void ledger(ConsumerRecord<String, String> record) throws InterruptedException {
		long ageMillis = System.currentTimeMillis() - record.timestamp();
		call(Workload.LEDGER, record.value(), 0,
				Workload.extraMillisInLedger(Long.parseLong(record.value()), ageMillis), (number) -> {
					if (Workload.failsInLedger(number, ageMillis)) {
						throw new IllegalStateException("Planned failure of a key");
					}
				});
	}

	@QueueListener(id = Workload.SCHEDULED, topics = Workload.SCHEDULED, groupId = Workload.SCHEDULED)
	void scheduled(String number) throws InterruptedException {
		call(Workload.SCHEDULED, number, 0, (parsed) -> {
		});
	}

	@QueueListener(id = Workload.FAILING, topics = Workload.FAILING, groupId = Workload.FAILING)
	void failing(String number, QueueContext context) throws InterruptedException {
		call(Workload.FAILING, number, context.mergeCount(),
				(parsed) -> failAsPlanned(Workload.FAILING, parsed, context));
	}

	@KafkaListener(id = Workload.ADOPTED, topics = Workload.ADOPTED, properties = "auto.offset.reset=earliest")
	void adopted(String number) throws InterruptedException {
		call(Workload.ADOPTED, number, 0, (parsed) -> {
		});
	}

	/** It fails after its write, so a missing rollback shows as a second effect. */
	@QueueListener(id = Workload.INBOX, topics = Workload.INBOX, groupId = Workload.INBOX, inbox = "record")
	void inbox(String number, QueueContext context) throws InterruptedException {
		call(Workload.INBOX, number, context.mergeCount(), (parsed) -> {
			this.jdbc.update("INSERT INTO effects VALUES (?, ?)", Workload.INBOX, parsed);
			failAsPlanned(Workload.INBOX, parsed, context);
		});
	}

	/** It fails after its send, so a missing rollback shows as a second effect. */
	@QueueListener(id = Workload.OUTBOX, topics = Workload.OUTBOX, groupId = Workload.OUTBOX, inbox = "record")
	void outbox(String number, QueueContext context) throws InterruptedException {
		call(Workload.OUTBOX, number, context.mergeCount(), (parsed) -> {
			this.outbox.send(Workload.RELAYED, number, number);
			failAsPlanned(Workload.OUTBOX, parsed, context);
		});
	}

	@QueueListener(id = Workload.RELAYED, topics = Workload.RELAYED, groupId = Workload.RELAYED, inbox = "record")
	void relayed(String number) {
		this.jdbc.update("INSERT INTO effects VALUES (?, ?)", Workload.OUTBOX, Long.parseLong(number));
	}

	private static void failAsPlanned(String queue, long number, QueueContext context) {
		if (Workload.isPoison(queue, number) && context.mergeCount() == 0) {
			throw (number % 2 == 0) ? new QueueRejectException("Planned rejection")
					: new IllegalStateException("Planned failure of each attempt");
		}
		if (Workload.isFlaky(number) && context.attempt() == 1) {
			throw new IllegalStateException("Planned failure of the first attempt");
		}
	}

	private void call(String queue, String value, int merges, LongConsumer work) throws InterruptedException {
		call(queue, value, merges, 0, work);
	}

	private void call(String queue, String value, int merges, long extraMillis, LongConsumer work)
			throws InterruptedException {
		long number = Long.parseLong(value);
		long id = this.callIds.incrementAndGet();
		this.calls.write(System.currentTimeMillis(), id, "STARTED", this.instance, queue, number, merges);
		String result = "INTERRUPTED";
		try {
			Thread.sleep(Workload.callMillis(queue, number) + extraMillis);
			result = "FAILED";
			work.accept(number);
			result = "SUCCEEDED";
		}
		catch (QueueRejectException ex) {
			result = "REJECTED";
			throw ex;
		}
		finally {
			this.calls.write(System.currentTimeMillis(), id, result);
		}
	}

	@Scheduled(initialDelay = 20, fixedDelay = 20, timeUnit = TimeUnit.SECONDS)
	void sampleResources() {
		// The JVM ignores the request while native code, such as a compressor, holds an
		// array.
		WeakReference<Object> garbage = new WeakReference<>(new Object());
		System.gc();
		if (!garbage.refersTo(null)) {
			return;
		}
		long heap = ManagementFactory.getMemoryPoolMXBeans()
			.stream()
			.map(MemoryPoolMXBean::getCollectionUsage)
			.filter(Objects::nonNull)
			.mapToLong(MemoryUsage::getUsed)
			.sum();
		this.samples.write(System.currentTimeMillis(), "HEAP", this.instance, heap / 1e6);
		this.samples.write(System.currentTimeMillis(), "THREADS", this.instance,
				ManagementFactory.getThreadMXBean().getThreadCount());
		long now = System.currentTimeMillis();
		Thread.getAllStackTraces()
			.keySet()
			.stream()
			.collect(Collectors.groupingBy((thread) -> thread.getName().replaceAll("\\d+| ", ""), TreeMap::new,
					Collectors.counting()))
			.forEach((name, count) -> this.threads.write(now, name, count));
	}

}
