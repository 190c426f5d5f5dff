package io.queuestarter.internal.actuate.guard;

import java.util.Optional;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.actuate.endpoint.invoke.OperationParameters;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

import io.queuestarter.actuate.QueueJobsEndpoint;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.jobs.model.JobView;

/**
 * Hides and masks the keys, payloads and headers that operators have typed into the
 * filters of jobs, because other users can list those jobs. It wraps the operations of
 * the endpoint {@code queuejobs}. The endpoint cannot do this itself, because a parameter
 * for the user would change the signatures of its JMX operations.
 *
 * @param queues the queues
 * @param access who may see content
 */
public record JobFilterMask(Supplier<Queues> queues,
		Supplier<PayloadAccess> access) implements OperationInvokerAdvisor {

	@Override
	public OperationInvoker apply(EndpointId endpoint, OperationType type, OperationParameters parameters,
			OperationInvoker invoker) {
		return endpoint.toLowerCaseString().equals("queuejobs")
				? (context) -> shown(invoker.invoke(context), context.resolveArgument(SecurityContext.class)) : invoker;
	}

	private @Nullable Object shown(@Nullable Object answer, @Nullable SecurityContext user) {
		return switch (answer) {
			case QueueJobsEndpoint.JobList list -> new QueueJobsEndpoint.JobList(list.instance(),
					list.jobs().stream().map((job) -> masked(job, user)).toList(), list.age(), list.problem());
			case WebEndpointResponse<?> response when response.getBody() instanceof JobView job ->
				new WebEndpointResponse<>(masked(job, user), response.getStatus());
			case JobView job -> masked(job, user);
			case null, default -> answer;
		};
	}

	private JobView masked(JobView job, @Nullable SecurityContext user) {
		Optional<ContentView> contents = this.queues.get()
			.find(job.queue())
			.map((queue) -> this.access.get().contents(queue, user, Integer.MAX_VALUE))
			.filter(ContentView::shown);
		return job.withContent(
				(condition, text) -> contents.map((shown) -> masked(shown, condition, text)).orElse(JobView.HIDDEN));
	}

	private static @Nullable String masked(ContentView contents, String condition, String text) {
		// The report of another instance has nothing left to mask.
		if (text.equals(JobView.HIDDEN)) {
			return text;
		}
		if (!condition.equals("header")) {
			return contents.masked(condition.equals("key") ? "key" : "payload", text);
		}
		String[] header = text.split("=", 2);
		return (header.length == 1) ? text : header[0] + "=" + contents.of("header:" + header[0], header[1]).text();
	}

}
