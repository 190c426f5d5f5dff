package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.DeflaterOutputStream;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A queue has a backlog, and its handlers compute or wait until the test ends them. They
 * run on virtual threads.
 */
@Tag("broker")
class ComputingHandlersTests {

	private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();

	private static final int RECORDS = 250;

	private final String topic = Broker.newTopic("computing", 1);

	private final String otherTopic = Broker.newTopic("beside-computing", 1);

	@ParameterizedTest
	@ValueSource(classes = { Computing.class, ComputingBatches.class, Compressing.class })
	@Variant(of = "callsThatWaitInASocketGetAllSlots")
	void anotherQueueRunsWhileTheBacklogWaitsWithoutSlots(Class<?> type) throws IOException {
		int size = (type == ComputingBatches.class) ? 2 : 1;
		QueueApp.Builder builder = (size > 1) ? app(type).with("kafka-queue.listeners.busy.batch.size", size)
				: app(type);
		try (QueueApp app = builder.start(); Handlers handlers = app.bean(Handlers.class)) {
			sendToOtherQueue(handlers, 1);
			Broker.sendNumbers(this.topic, 1, RECORDS);
			QueueApp.eventually().until(() -> handlers.calls.get() >= PROCESSORS + 2);

			sendToOtherQueue(handlers, 2);

			// A first call may wait for a moment, which lets a few more begin.
			assertThat(app.queue("busy").figures().inFlight()).isLessThanOrEqualTo(size * (9 * PROCESSORS + 2));
			assertThat(app.queue("busy").figures().isShortOfSlots()).isFalse();
			QueueApp.eventually().until(app.queue("busy").figures()::isShortOfProcessors);
			handlers.close();
			QueueApp.eventually().until(() -> app.queue("busy").outcomes().acknowledgedCount() == RECORDS);
			assertThat(app.queue("busy").outcomes().retriedCount()).isZero();
		}
	}

	@Test
	void callsThatWaitInASocketGetAllSlots() throws IOException {
		Broker.sendNumbers(this.topic, 1, RECORDS);
		try (QueueApp app = app(Accepting.class).start(); Handlers handlers = app.bean(Handlers.class)) {
			QueueApp.eventually().until(() -> handlers.calls.get() == RECORDS);

			assertThat(app.queue("busy").figures().inFlight()).isEqualTo(RECORDS);
		}
	}

	@Test
	@EnabledOnOs({ OS.LINUX, OS.MAC })
	void callsThatWaitInANativeLibraryGetAllSlots() throws IOException {
		Broker.sendNumbers(this.topic, 1, 106);

		try (QueueApp app = app(Sleeping.class).start(); Handlers handlers = app.bean(Handlers.class)) {
			QueueApp.eventually().until(() -> handlers.calls.get() == 106);

			assertThat(app.queue("busy").outcomes().timedOutCount()).isZero();
			sendToOtherQueue(handlers, 1);
		}
	}

	@Test
	void slotsThatTheUserHasSetStay() throws IOException {
		int slots = PROCESSORS + 6;
		Broker.sendNumbers(this.topic, 1, RECORDS);
		try (QueueApp app = app(Computing.class).with("kafka-queue.listeners.busy.dispatch.mode", "platform")
			.with("kafka-queue.listeners.busy.dispatch.max-in-flight", slots)
			.start(); Handlers handlers = app.bean(Handlers.class)) {
			QueueApp.eventually().until(() -> handlers.calls.get() == slots);

			assertThat(app.queue("busy").outcomes().timedOutCount()).isZero();
		}
	}

	private void sendToOtherQueue(Handlers handlers, int number) {
		Broker.send(this.otherTopic, null, "quick");
		QueueApp.eventually().until(() -> handlers.others.get() == number);
	}

	private QueueApp.Builder app(Class<?> type) {
		return QueueApp.of(type).with("topic", this.topic).with("other", this.otherTopic);
	}

	abstract static class Handlers implements AutoCloseable {

		final AtomicInteger calls = new AtomicInteger();

		final AtomicInteger others = new AtomicInteger();

		final List<ServerSocket> sockets = new CopyOnWriteArrayList<>();

		volatile boolean isClosed;

		@QueueListener(id = "other", topics = "${other}", groupId = "${other}")
		void other(String value) {
			this.others.incrementAndGet();
		}

		void compute() {
			this.calls.incrementAndGet();
			while (!this.isClosed) {
				Thread.onSpinWait();
			}
		}

		@Override
		public void close() throws IOException {
			this.isClosed = true;
			for (ServerSocket socket : this.sockets) {
				socket.close();
			}
		}

	}

	static class Computing extends Handlers {

		@QueueListener(id = "busy", topics = "${topic}", groupId = "${topic}")
		void handle(String value) {
			compute();
		}

	}

	static class ComputingBatches extends Handlers {

		@QueueListener(id = "busy", topics = "${topic}", groupId = "${topic}")
		void handle(List<String> values) {
			compute();
		}

	}

	static class Compressing extends Handlers {

		private final byte[] noise = new byte[1 << 20];

		Compressing() {
			new Random(1).nextBytes(this.noise);
		}

		@QueueListener(id = "busy", topics = "${topic}", groupId = "${topic}")
		void handle(String value) throws IOException {
			this.calls.incrementAndGet();
			try (OutputStream zip = new DeflaterOutputStream(OutputStream.nullOutputStream())) {
				while (!this.isClosed) {
					zip.write(this.noise);
				}
			}
		}

	}

	static class Sleeping extends Handlers {

		@SuppressWarnings("restricted")
		private final MethodHandle usleep = Linker.nativeLinker()
			.downcallHandle(Linker.nativeLinker().defaultLookup().findOrThrow("usleep"),
					FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));

		@QueueListener(id = "busy", topics = "${topic}", groupId = "${topic}")
		void handle(String value) throws Throwable {
			this.calls.incrementAndGet();
			while (!this.isClosed) {
				this.usleep.invoke(200_000);
			}
		}

	}

	static class Accepting extends Handlers {

		@QueueListener(id = "busy", topics = "${topic}", groupId = "${topic}")
		void handle(String value) throws IOException {
			try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
				this.sockets.add(socket);
				this.calls.incrementAndGet();
				socket.accept().close();
			}
			catch (IOException ex) {
				if (!this.isClosed) {
					throw ex;
				}
			}
		}

	}

}
