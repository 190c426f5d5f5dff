package io.queuestarter.proxy;

import java.io.ByteArrayInputStream;
import java.io.IOException;

import jakarta.servlet.FilterChain;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import org.springframework.util.unit.DataSize;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Answers a request whose body is too large with status 413, before the whole body is in
 * memory. That is needed because Spring Boot parses the body of each request to an
 * endpoint, even to a health probe. This filter runs after authentication, so that users
 * with a login get a higher limit.
 */
final class BodyLimit extends OncePerRequestFilter {

	private static final DataSize ANONYMOUS = DataSize.ofKilobytes(16);

	/**
	 * The limit with a login is high, because the replay of a dead letter may carry a new
	 * payload.
	 */
	private static final DataSize LOGGED_IN = DataSize.ofMegabytes(10);

	@Override
	protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
			throws ServletException, IOException {
		int limit = Math.toIntExact(((request.getUserPrincipal() != null) ? LOGGED_IN : ANONYMOUS).toBytes());
		// A chunked body declares no length, so read up to one byte more than the limit.
		byte[] body = (request.getContentLengthLong() <= limit) ? request.getInputStream().readNBytes(limit + 1) : null;
		if (body != null && body.length <= limit) {
			chain.doFilter(new BufferedRequest(request, body), response);
			return;
		}
		response.setStatus(HttpServletResponse.SC_REQUEST_ENTITY_TOO_LARGE);
		response.setContentType("application/problem+json");
		response.getWriter()
			.write("{\"status\":413,\"detail\":\"The body is too large. Send at most " + ANONYMOUS.toKilobytes()
					+ " KB, or " + LOGGED_IN.toMegabytes() + " MB with a login.\"}");
	}

	private static final class BufferedRequest extends HttpServletRequestWrapper {

		private final ServletInputStream body;

		BufferedRequest(HttpServletRequest request, byte[] body) {
			super(request);
			this.body = new BufferedBody(new ByteArrayInputStream(body));
		}

		@Override
		public ServletInputStream getInputStream() {
			return this.body;
		}

	}

	private static final class BufferedBody extends ServletInputStream {

		private final ByteArrayInputStream bytes;

		BufferedBody(ByteArrayInputStream bytes) {
			this.bytes = bytes;
		}

		@Override
		public int read() {
			return this.bytes.read();
		}

		@Override
		public int read(byte[] into, int offset, int length) {
			return this.bytes.read(into, offset, length);
		}

		@Override
		public boolean isFinished() {
			return this.bytes.available() == 0;
		}

		@Override
		public boolean isReady() {
			return true;
		}

		@Override
		public void setReadListener(ReadListener listener) {
			throw new IllegalStateException("The body was read already");
		}

	}

}
