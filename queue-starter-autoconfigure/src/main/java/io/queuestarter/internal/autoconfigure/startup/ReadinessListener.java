package io.queuestarter.internal.autoconfigure.startup;

import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;

import io.queuestarter.internal.spring.listener.container.ApplicationReadiness;

/**
 * Ends the wait of the queues when the application first accepts traffic. Spring Boot
 * announces that after all runners and all listeners of {@code ApplicationReadyEvent}
 * have returned.
 */
public record ReadinessListener(ApplicationContext context,
		ApplicationReadiness readiness) implements ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {

	/**
	 * Whether a context will announce that it is ready. Only {@code SpringApplication}
	 * does that, and it adds this bean.
	 * @param context the application's context
	 * @return whether to wait for its announcement
	 */
	public static boolean isAnnouncedBy(ApplicationContext context) {
		return context.containsLocalBean("springApplicationArguments");
	}

	@Override
	public void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
		boolean isOfChild = event.getSource() instanceof ApplicationContext source && !source.equals(this.context);
		if (!isOfChild && event.getState() == ReadinessState.ACCEPTING_TRAFFIC) {
			this.readiness.ready();
		}
	}

}
