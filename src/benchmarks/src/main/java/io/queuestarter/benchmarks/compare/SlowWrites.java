package io.queuestarter.benchmarks.compare;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.UnaryOperator;

import org.apache.kafka.common.protocol.ApiKeys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A relay to the broker, through which each write takes as long as in Kafka on object
 * storage. It puts its own port into the broker's answers, so that clients stay with it.
 */
final class SlowWrites implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(SlowWrites.class);

	private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());

	private final int brokerPort;

	private final Duration delay;

	SlowWrites(String broker, Duration delay) throws IOException {
		this.brokerPort = Integer.parseInt(broker.substring(broker.lastIndexOf(':') + 1));
		this.delay = delay;
		Thread.ofPlatform().daemon().start(this::accept);
	}

	String address() {
		return "localhost:" + this.server.getLocalPort();
	}

	private void accept() {
		try {
			while (!this.server.isClosed()) {
				Socket client = this.server.accept();
				Socket broker = new Socket(InetAddress.getLoopbackAddress(), this.brokerPort);
				Thread.ofPlatform().daemon().start(() -> pass(client, broker, this::delayed));
				Thread.ofPlatform().daemon().start(() -> pass(broker, client, this::readdressed));
			}
		}
		catch (IOException ex) {
			LOGGER.debug("The relay is closed", ex);
		}
	}

	private static void pass(Socket from, Socket to, UnaryOperator<byte[]> change) {
		try (from; to) {
			to.setTcpNoDelay(true);
			DataInputStream in = new DataInputStream(from.getInputStream());
			OutputStream out = to.getOutputStream();
			while (!from.isClosed()) {
				byte[] frame = change.apply(in.readNBytes(in.readInt()));
				out.write(ByteBuffer.allocate(Integer.BYTES + frame.length).putInt(frame.length).put(frame).array());
			}
		}
		catch (IOException ex) {
			LOGGER.debug("One side has closed the connection", ex);
		}
	}

	private byte[] delayed(byte[] request) {
		if (ByteBuffer.wrap(request).getShort() == ApiKeys.PRODUCE.id) {
			FeatureRun.pause(this.delay);
		}
		return request;
	}

	private byte[] readdressed(byte[] answer) {
		return new String(answer, StandardCharsets.ISO_8859_1)
			.replace(asInAnswers(this.brokerPort), asInAnswers(this.server.getLocalPort()))
			.getBytes(StandardCharsets.ISO_8859_1);
	}

	private static String asInAnswers(int port) {
		return "localhost"
				+ new String(ByteBuffer.allocate(Integer.BYTES).putInt(port).array(), StandardCharsets.ISO_8859_1);
	}

	@Override
	public void close() throws IOException {
		this.server.close();
	}

}
