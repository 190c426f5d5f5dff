package io.queuestarter.proxy;

import java.io.IOException;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;

/**
 * Reserves processor time for a Prometheus scrape, by throttling the queues while it
 * runs. When hundreds of queues work off backlogs, the scrape would otherwise time out,
 * and alerts would report the proxy as down.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE)
class ScrapePriority implements Filter {

	private final ObjectProvider<QueueRuntime> runtime;

	ScrapePriority(ObjectProvider<QueueRuntime> runtime) {
		this.runtime = runtime;
	}

	@Override
	public void doFilter(ServletRequest request, ServletResponse response, FilterChain rest)
			throws IOException, ServletException {
		QueueRuntime queueRuntime = ((HttpServletRequest) request).getRequestURI().endsWith("/prometheus")
				? this.runtime.getIfAvailable() : null;
		Runnable release = (queueRuntime != null) ? queueRuntime.reserveProcessors() : () -> {
		};
		try {
			rest.doFilter(request, response);
		}
		finally {
			release.run();
		}
	}

}
