package io.queuestarter.sample.demo;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.DefaultApplicationArguments;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringApplicationRunListener;
import org.springframework.boot.bootstrap.ConfigurableBootstrapContext;
import org.springframework.context.ConfigurableApplicationContext;

import io.queuestarter.sample.SampleApplication;

/**
 * Plays a demo as soon as the example service has started: {@code --orders},
 * {@code --outage}, {@code --rush}, {@code --ledger}, {@code --lanes},
 * {@code --webhooks}, {@code --page}, or else the comparison of three listeners. After a
 * demo that names a page or an endpoint, the service keeps running unless there is
 * {@code --once}. The exit code is 0 if the demo succeeded.
 * <p>
 * Registered in {@code META-INF/spring.factories}, so that the service does not know of
 * it. Does nothing in tests.
 */
final class Demo implements SpringApplicationRunListener {

	private static final Logger LOGGER = LoggerFactory.getLogger(Demo.class);

	private final SpringApplication application;

	private final boolean enabled;

	private final boolean lanes;

	private final boolean page;

	private final boolean rush;

	private final boolean ledger;

	private final boolean webhooks;

	Demo(SpringApplication application, String[] args) {
		this.application = application;
		this.enabled = application.getMainApplicationClass() == SampleApplication.class;
		this.lanes = new DefaultApplicationArguments(args).containsOption("lanes");
		this.page = new DefaultApplicationArguments(args).containsOption("page");
		this.rush = new DefaultApplicationArguments(args).containsOption("rush");
		this.ledger = new DefaultApplicationArguments(args).containsOption("ledger");
		this.webhooks = new DefaultApplicationArguments(args).containsOption("webhooks");
	}

	@Override
	public void starting(ConfigurableBootstrapContext bootstrapContext) {
		if (this.enabled) {
			Set<String> profiles = new LinkedHashSet<>(this.application.getAdditionalProfiles());
			profiles.add("demo");
			if (this.lanes) {
				profiles.add("lanes");
			}
			if (this.rush) {
				profiles.add("rush");
			}
			if (this.ledger) {
				profiles.add("ledger");
			}
			if (this.webhooks) {
				profiles.add("webhooks");
			}
			if (this.page) {
				profiles.add("page");
			}
			this.application.setAdditionalProfiles(profiles.toArray(String[]::new));
		}
	}

	@Override
	public void ready(ConfigurableApplicationContext context, @Nullable Duration timeTaken) {
		if (this.enabled) {
			play(context);
		}
	}

	private void play(ConfigurableApplicationContext context) {
		try {
			if (context.getEnvironment().containsProperty("outage")) {
				exit(context, context.getBean(OutageStory.class).tell().good());
			}
			if (this.lanes) {
				exit(context, context.getBean(LanesStory.class).tell().good());
			}
			if (this.rush) {
				exit(context, context.getBean(RushStory.class).tell());
			}
			if (this.ledger) {
				LedgerStory.Ending ending = context.getBean(LedgerStory.class).tell();
				exitIfOnce(context, ending.good());
				context.getBean(LedgerExercise.class).repeat(ending.bad());
				return;
			}
			if (this.webhooks) {
				exitIfOnce(context, context.getBean(WebhookStory.class).tell());
				context.getBean(WebhookStory.class).invite();
				return;
			}
			String port = context.getEnvironment().getProperty("local.server.port");
			if (this.page) {
				context.getBean(StoryController.class).begin();
				context.getBean(Narrator.class).inviteToPage(port);
				return;
			}
			boolean orders = context.getEnvironment().containsProperty("orders");
			boolean good = orders ? context.getBean(OrderStory.class).tell()
					: context.getBean(Story.class).tell().good();
			exitIfOnce(context, good);
			if (orders) {
				context.getBean(OrderStory.class).invite(port);
			}
			else {
				context.getBean(Narrator.class).invite(port);
			}
		}
		catch (Exception ex) {
			// Ctrl+C closes the context while the demo runs
			if (context.isActive()) {
				LOGGER.error("The demo failed", ex);
				exit(context, false);
			}
		}
	}

	private static void exitIfOnce(ConfigurableApplicationContext context, boolean good) {
		if (context.getEnvironment().containsProperty("once")) {
			exit(context, good);
		}
	}

	private static void exit(ConfigurableApplicationContext context, boolean good) {
		System.exit(SpringApplication.exit(context, () -> good ? 0 : 1));
	}

}
