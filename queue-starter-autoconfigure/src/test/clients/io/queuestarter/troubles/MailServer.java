package io.queuestarter.troubles;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/**
 * An SMTP server that takes a limited number of connections, and delivers nothing.
 *
 * @param connections its free connections
 * @param replyToRecipient its answer to RCPT
 */
public record MailServer(Semaphore connections, String replyToRecipient) {

	/** Returns the port. */
	public int start(Scene scene) throws IOException {
		ServerSocket server = scene.closing(new ServerSocket(0, 1000, InetAddress.getByName(Scene.HOST)));
		scene.inBackground(() -> {
			while (true) {
				Socket socket = server.accept();
				scene.inBackground(() -> serve(socket));
			}
		});
		return server.getLocalPort();
	}

	private boolean serve(Socket socket) throws IOException {
		boolean isAccepted = this.connections.tryAcquire();
		try (socket) {
			PrintStream out = new PrintStream(socket.getOutputStream());
			out.print(isAccepted ? "220 Ready\r\n" : "421 4.7.0 Too many connections\r\n");
			if (isAccepted) {
				converse(new BufferedReader(new InputStreamReader(socket.getInputStream())), out);
			}
			return isAccepted;
		}
		finally {
			this.connections.release(isAccepted ? 1 : 0);
		}
	}

	private void converse(BufferedReader in, PrintStream out) throws IOException {
		for (String line = in.readLine(); line != null && !line.equals("QUIT"); line = in.readLine()) {
			if (line.equals("DATA")) {
				out.print("354 Go on\r\n");
				in.lines().anyMatch("."::equals);
				Scene.work(Duration.ofMillis(50));
			}
			out.print((line.startsWith("RCPT") ? this.replyToRecipient : "250 OK") + "\r\n");
		}
		out.print("221 Bye\r\n");
	}

}
