package io.queuestarter.autoconfigure;

import java.lang.reflect.Method;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.kafka.annotation.KafkaListenerConfigurer;
import org.springframework.kafka.config.KafkaListenerEndpointRegistrar;
import org.springframework.kafka.config.MethodKafkaListenerEndpoint;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.listener.QueueDefinition;
import io.queuestarter.listener.QueueDefinitions;
import io.queuestarter.listener.QueueListenerContainerFactory;
import io.queuestarter.push.Endpoints;
import io.queuestarter.push.Outgoing;
import io.queuestarter.push.PushExtension;
import io.queuestarter.push.PushHandler;
import io.queuestarter.push.RequestAddition;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.setting.QueueProperties.Push;

/**
 * Registers the queues that deliver to an endpoint.
 */
final class PushQueues implements KafkaListenerConfigurer, DisposableBean {

	private static final Set<String> SCHEMES = Set.of("http", "https", "grpc", "grpcs");

	private static final Method METHOD = Objects.requireNonNull(
			ReflectionUtils.findMethod(PushHandler.class, "push", ConsumerRecord.class, QueueContext.class));

	private static final ClassLoader LOADER = PushQueues.class.getClassLoader();

	private final Set<String> queues = new TreeSet<>();

	private final List<PushHandler> handlers = new ArrayList<>();

	private final KafkaQueueProperties properties;

	private final BeanFactory beans;

	PushQueues(KafkaQueueProperties properties, QueueDefinitions definitions, BeanFactory beans) {
		this.properties = properties;
		this.beans = beans;
		if (properties.defaults() != null && properties.defaults().push() != null) {
			throw new QueueConfigurationException("kafka-queue.defaults.push is set.",
					"Set 'push' for each queue, in kafka-queue.listeners.<id>.");
		}
		Map<String, QueueProperties> listeners = (properties.listeners() != null) ? properties.listeners() : Map.of();
		listeners.forEach((id, queue) -> {
			Push push = queue.push();
			if (push != null) {
				require(id, "topics", push.topics());
				require(id, "url", push.url());
				QueueListener annotation = MergedAnnotation
					.of(QueueListener.class, Map.of("id", id, "topics", push.topics().toArray(new String[0])))
					.synthesize();
				definitions.add(new QueueDefinition(id, annotation, METHOD));
				this.queues.add(id);
			}
		});
	}

	private static void require(String id, String key, @Nullable Object value) {
		if (value == null) {
			throw new QueueConfigurationException("kafka-queue.listeners." + id + ".push." + key + " is not set.",
					"Set it, or remove 'push' and add a method with @QueueListener.");
		}
	}

	@Override
	public void configureKafkaListeners(KafkaListenerEndpointRegistrar registrar) {
		if (this.queues.isEmpty()) {
			return;
		}
		QueueListenerContainerFactory factory = this.beans.getBean(QueueListener.CONTAINER_FACTORY,
				QueueListenerContainerFactory.class);
		this.queues.forEach((id) -> {
			QueueProperties queue = Objects.requireNonNull(this.properties.listener(id));
			Push push = Objects.requireNonNull(queue.push());
			Properties raw = new Properties();
			raw.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
			raw.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
			MethodKafkaListenerEndpoint<Object, Object> endpoint = new MethodKafkaListenerEndpoint<>();
			endpoint.setId(id);
			endpoint.setTopics(push.topics().toArray(new String[0]));
			endpoint.setConsumerProperties(raw);
			endpoint.setBeanFactory(this.beans);
			endpoint.setMethod(METHOD);
			PushHandler handler = handler(id, push, laneUrls(queue));
			this.handlers.add(handler);
			endpoint.setBean(handler);
			registrar.registerEndpoint(endpoint, factory);
		});
	}

	private static Map<String, URI> laneUrls(QueueProperties queue) {
		Map<String, URI> urls = new HashMap<>();
		if (queue.lanes() != null && queue.lanes().named() != null) {
			queue.lanes().named().forEach((name, lane) -> {
				if (lane.pushUrl() != null) {
					urls.put(name, lane.pushUrl());
				}
			});
		}
		return urls;
	}

	private PushHandler handler(String id, Push push, Map<String, URI> lanes) {
		String prefix = "kafka-queue.listeners." + id;
		check(prefix + ".push.url", push.url());
		lanes.forEach((lane, url) -> check(prefix + ".lanes.named." + lane + ".push-url", url));
		Outgoing outgoing = new Outgoing(push.format(), push.contentType(), push.forwardHeaders());
		if (push.oauth2Registration() != null && !ClassUtils
			.isPresent("org.springframework.security.oauth2.client.OAuth2AuthorizedClientManager", LOADER)) {
			throw new QueueConfigurationException(
					prefix + ".push.oauth2-registration needs OAuth2, which is not on the " + "class path.",
					"Add the dependency spring-boot-starter-oauth2-client.");
		}
		SslBundle ssl = (push.sslBundle() != null) ? this.beans.getBean(SslBundles.class).getBundle(push.sslBundle())
				: null;
		List<RequestAddition> additions = this.beans.getBeanProvider(PushExtension.class)
			.orderedStream()
			.map((extension) -> extension.extend(id, push.oauth2Registration()))
			.filter(Objects::nonNull)
			.toList();
		return Endpoints.handler(outgoing, push.url(), lanes, ssl, additions);
	}

	private static void check(String key, URI url) {
		if (url.getScheme() == null || !SCHEMES.contains(url.getScheme()) || url.getHost() == null
				|| url.getUserInfo() != null) {
			throw new QueueConfigurationException(key + " is '" + url + "'.",
					"Set a URL with a host and one of the schemes http, https, grpc and grpcs, without a password.");
		}
		if (url.getScheme().startsWith("grpc")
				&& !ClassUtils.isPresent("io.grpc.netty.shaded.io.netty.util.Version", LOADER)) {
			throw new QueueConfigurationException(key + " needs gRPC, which is not on the class path.",
					"Add the dependency io.grpc:grpc-netty-shaded.");
		}
	}

	@Override
	public void destroy() {
		this.handlers.forEach(PushHandler::close);
	}

}
