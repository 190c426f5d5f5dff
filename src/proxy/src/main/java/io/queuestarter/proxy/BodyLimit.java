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
 * Refuses a large request before anything keeps its body. Spring Boot parses the body of
 * each request to an endpoint, even to a probe. It runs after the login is checked.
 */
final class BodyLimit extends OncePerRequestFilter {

	private static final DataSize ANONYMOUS = DataSize.ofKilobytes(16);

	/** A replay may carry a payload. */
	private static final DataSize LOGGED_IN = DataSize.ofMegabytes(10);

	@Override
	protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
			throws ServletException, IOException {
		int limit = Math.toIntExact(((request.getUserPrincipal() != null) ? LOGGED_IN : ANONYMOUS).toBytes());
		// A chunked body tells its length only when it is read.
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
