package io.queuestarter.internal.autoconfigure.push;

import java.net.URI;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.settings.PushConfiguration;
import io.queuestarter.internal.autoconfigure.startup.LibraryVersion;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.push.Protocol;
import io.queuestarter.internal.spring.push.PushExtension;
import io.queuestarter.internal.spring.push.PushHandler;
import io.queuestarter.internal.spring.push.PushHandler.Service;
import io.queuestarter.internal.spring.push.PushUrl;
import io.queuestarter.internal.spring.push.RequestHeaders;
import io.queuestarter.setting.QueueProperties.Lane;
import io.queuestarter.setting.QueueProperties.Push;

/**
 * Checks the settings of a push queue, and creates the handler that delivers its records
 * to an HTTP or gRPC endpoint. <em>Not thread-safe.</em>
 */
final class PushHandlers {

	private static final Logger LOGGER = LoggerFactory.getLogger(PushHandlers.class);

	private static final Set<String> SCHEMES = Set.of("http", "https", "grpc", "grpcs");

	private static final String REGISTRATION = "push.oauth2-registration";

	private static final ClassLoader LOADER = PushHandlers.class.getClassLoader();

	/** The SSL bundles for which an update handler is registered. */
	private final Set<String> watchedBundles = new HashSet<>();

	private final BeanFactory beans;

	PushHandlers(BeanFactory beans) {
		this.beans = beans;
	}

	/**
	 * Checks the URLs, the content type and the required libraries. The SSL bundle and
	 * the OAuth2 registration are looked up only when the handler is created.
	 */
	static void check(String id, PushConfiguration configuration) {
		Push push = configuration.push(id);
		check(id, "push.url", push.url(), configuration);
		checkOAuth2(id, REGISTRATION, push.oauth2Registration(), configuration);
		configuration.lanes(id).forEach((name, lane) -> {
			if (lane.pushUrl() != null) {
				check(id, "lanes.named." + name + ".push-url", lane.pushUrl(), configuration);
			}
			checkOAuth2(id, registrationKeyOf(name), lane.oauth2Registration(), configuration);
		});
		if (!push.contentType().matches("[ -~]*")) {
			throw new QueueConfigurationException(
					configuration.describeKey(id, "push.content-type") + " has a character that a header cannot have.",
					"Set a media type, such as application/json.");
		}
	}

	private static String registrationKeyOf(String lane) {
		return "lanes.named." + lane + ".oauth2-registration";
	}

	private static void checkOAuth2(String id, String key, @Nullable String registration,
			PushConfiguration configuration) {
		if (registration == null) {
			return;
		}
		if (!ClassUtils.isPresent("org.springframework.security.oauth2.client.OAuth2AuthorizedClientManager", LOADER)) {
			throw new QueueConfigurationException(
					configuration.describeKey(id, key) + " needs OAuth2, which is not on the class path.",
					"Add the dependency spring-boot-starter-oauth2-client.");
		}
		LibraryVersion.OAUTH2.check(LOADER);
	}

	private static void check(String id, String key, URI url, PushConfiguration configuration) {
		PushUrl parsed = PushUrl.of(url);
		if (parsed == null || !SCHEMES.contains(url.getScheme())) {
			throw new QueueConfigurationException(
					configuration.describeKey(id, key) + " begins with '" + Text.server(url) + "'.",
					"Set a URL with a host and one of the schemes http, https, grpc and grpcs, without a password.");
		}
		if (parsed.hasUnderscore() && parsed.usesTls()) {
			throw new QueueConfigurationException(
					configuration.describeKey(id, key) + " has the host '" + parsed.host()
							+ "'. Java cannot check a certificate for a name with an underscore.",
					"Give the host a name or alias without an underscore, such as '" + parsed.host().replace('_', '-')
							+ "'.");
		}
		if (url.getSchemeSpecificPart().matches(".*[\\p{Z}\\p{Cf}&&[^ ]]")) {
			throw new QueueConfigurationException(
					configuration.describeKey(id, key) + " ends with a no-break space or an invisible character.",
					"Remove that character.");
		}
		if (Protocol.of(url) == Protocol.GRPC
				&& !ClassUtils.isPresent("io.grpc.netty.shaded.io.netty.util.Version", LOADER)) {
			throw new QueueConfigurationException(
					configuration.describeKey(id, key) + " needs gRPC, which is not on the class path.",
					"Add the dependency io.grpc:grpc-netty-shaded.");
		}
		if (Protocol.of(url) == Protocol.GRPC) {
			LibraryVersion.GRPC.check(LOADER);
		}
		configuration.push(id)
			.forwardHeaders()
			.stream()
			.filter((name) -> !Protocol.of(url).allows(name))
			.forEach((name) -> LOGGER.warn("{} has '{}', which {} does not allow; the header is not sent",
					configuration.describeKey(id, "push.forward-headers"), name, url.getScheme()));
	}

	PushHandler create(Queue queue, PushConfiguration configuration) {
		Push push = configuration.push(queue.id());
		String suffix = queue.settings().lanes().groupSuffix();
		RequestHeaders outgoing = new RequestHeaders(push.format(), push.contentType(), push.forwardHeaders(),
				queue.group().substring(0, queue.group().length() - suffix.length()), suffix);
		Service service = service(queue, push.url(), push.oauth2Registration(), REGISTRATION);
		Map<String, Service> lanes = new TreeMap<>();
		configuration.lanes(queue.id()).forEach((name, lane) -> lanes.put(name, laneService(queue, push, name, lane)));
		Duration timeout = queue.engines()
			.stream()
			.map((lane) -> lane.settings().properties().timeout())
			.max(Comparator.naturalOrder())
			.orElseThrow();
		return new PushHandler(outgoing, service, lanes, certificates(push.sslBundle()), timeout);
	}

	/**
	 * The queue's token goes only to the server that it was configured for, because any
	 * other could use it there.
	 */
	private Service laneService(Queue queue, Push push, String name, Lane lane) {
		URI url = Objects.requireNonNullElse(lane.pushUrl(), push.url());
		if (lane.oauth2Registration() != null || push.oauth2Registration() == null) {
			return service(queue, url, lane.oauth2Registration(), registrationKeyOf(name));
		}
		if (parse(url).hasServerOf(parse(push.url()))) {
			return service(queue, url, push.oauth2Registration(), REGISTRATION);
		}
		LOGGER.info(
				"Lane '{}' of queue '{}' sends no access token, because it has another server; if it needs one, set {}",
				name, queue.id(), registrationKeyOf(name));
		return service(queue, url, null, registrationKeyOf(name));
	}

	private Service service(Queue queue, URI url, @Nullable String registration, String key) {
		return new Service(parse(url),
				this.beans.getBeanProvider(PushExtension.class)
					.orderedStream()
					.map((extension) -> extension.extend(queue.id(), registration, key))
					.filter(Objects::nonNull)
					.toList());
	}

	private static PushUrl parse(URI checked) {
		return Objects.requireNonNull(PushUrl.of(checked));
	}

	private Supplier<@Nullable SslBundle> certificates(@Nullable String name) {
		if (name == null) {
			return () -> null;
		}
		SslBundles bundles = this.beans.getBean(SslBundles.class);
		if (!this.watchedBundles.contains(name)) {
			// This call fails early for an unknown bundle. Also, Spring Boot warns of
			// each update of a bundle that has no handler.
			bundles.addBundleUpdateHandler(name,
					(bundle) -> LOGGER.info("SSL bundle '{}' was reloaded; further requests use it", name));
			this.watchedBundles.add(name);
		}
		return () -> bundles.getBundle(name);
	}

}
