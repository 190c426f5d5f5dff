package io.queuestarter.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Talks to an application of a test. <em>Thread-safe.</em>
 */
public final class Http {

	private static final HttpClient CLIENT = HttpClient.newHttpClient();

	private final String base;

	private final Map<String, String> headers;

	private Http(String base, Map<String, String> headers) {
		this.base = base;
		this.headers = headers;
	}

	/** Talks to the actuator of an application. */
	public static Http actuator(QueueApp app) {
		return actuator(Objects.requireNonNull(app.context().getEnvironment().getProperty("local.server.port")));
	}

	/** Talks to the actuator at a local port, such as that of another process. */
	public static Http actuator(String port) {
		return new Http("http://localhost:" + port + "/actuator/", Map.of());
	}

	/** Returns a client whose paths start at the root of the application. */
	public Http root() {
		return new Http(this.base.replace("/actuator/", ""), this.headers);
	}

	/** Returns a client that logs in as a user, with the name as the password. */
	public Http as(String user) {
		String credentials = Base64.getEncoder().encodeToString((user + ":" + user).getBytes(StandardCharsets.UTF_8));
		return with("Authorization", "Basic " + credentials);
	}

	/** Adds a header to each request. */
	public Http with(String name, String value) {
		Map<String, String> all = new HashMap<>(this.headers);
		all.put(name, value);
		return new Http(this.base, all);
	}

	/** Gets what is at a path. */
	public Answer get(String path) {
		return send(HttpRequest.newBuilder().GET(), path);
	}

	/** Posts no body, so the parameters are those of the query. */
	public Answer post(String path) {
		return send(HttpRequest.newBuilder()
			.header("Content-Type", "application/json")
			.POST(HttpRequest.BodyPublishers.noBody()), path);
	}

	/** Posts a body of JSON. */
	public Answer post(String path, Map<String, ?> body) {
		return send(HttpRequest.newBuilder()
			.header("Content-Type", "application/json")
			.POST(HttpRequest.BodyPublishers.ofString(JsonMapper.shared().writeValueAsString(body))), path);
	}

	/**
	 * Runs a job on dead letters to its end, and returns the number that it moved. None
	 * may fail.
	 */
	public int runJob(String queue, Map<String, String> parameters) {
		Map<String, String> request = new HashMap<>(parameters);
		request.put("dryRun", "false");
		// The last job may still be leaving its group.
		Answer started = RigService.patiently()
			.until(() -> post("queuedlq/" + queue, request), (answer) -> answer.status() != 409);
		assertThat(started.status()).as(started.body()).isEqualTo(202);
		Answer job = RigService.patiently()
			.until(() -> get("queuejobs/" + started.at("/job/id")), (answer) -> !answer.at("/ended").isEmpty());
		assertThat(job.at("/status")).as(job.body()).isEqualTo("COMPLETED");
		assertThat(List.of(job.at("/failed"), job.at("/failedAgain"))).as(job.body()).containsOnly("0");
		return Integer.parseInt(job.at("/moved"));
	}

	/** Deletes what is at a path. */
	public Answer delete(String path) {
		return send(HttpRequest.newBuilder().DELETE(), path);
	}

	private Answer send(HttpRequest.Builder request, String path) {
		try {
			request.uri(URI.create(this.base + path)).timeout(Duration.ofMinutes(2));
			this.headers.forEach(request::header);
			HttpResponse<String> response = CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
			return new Answer(response.statusCode(), response.headers().firstValue("Content-Type").orElse(""),
					response.body());
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new IllegalStateException(ex);
		}
	}

	/**
	 * What came back.
	 *
	 * @param status HTTP status
	 * @param contentType media type
	 * @param body the body
	 */
	public record Answer(int status, String contentType, String body) {

		/** The body as JSON. */
		public JsonNode json() {
			return JsonMapper.shared().readTree(this.body);
		}

		/** A value in the body; empty text if there is none. */
		public String at(String pointer) {
			return json().at(pointer).asString("");
		}

	}

}
