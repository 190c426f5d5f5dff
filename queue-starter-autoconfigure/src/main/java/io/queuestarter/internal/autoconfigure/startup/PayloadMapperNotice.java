package io.queuestarter.internal.autoconfigure.startup;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.engine.handler.decode.JsonPayloads;
import io.queuestarter.internal.engine.handler.decode.OnDemandMessageConverter;
import io.queuestarter.internal.engine.handler.decode.Signature;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;

/**
 * Says at startup which of several JSON mappers reads the payloads of queues.
 *
 * @param beans the application's beans
 */
record PayloadMapperNotice(ConfigurableListableBeanFactory beans) {

	private static final Logger LOGGER = LoggerFactory.getLogger(StartupWarnings.class);

	void log(List<QueueDefinition> queues) {
		Map<String, String> mappers = new TreeMap<>();
		addMappers("com.fasterxml.jackson.databind.ObjectMapper", 2, mappers);
		addMappers("tools.jackson.databind.ObjectMapper", 3, mappers);
		if (mappers.size() < 2 || queues.stream().noneMatch(this::readsJson)) {
			return;
		}
		JsonPayloads json = this.beans.getBeanProvider(JsonPayloads.class).getIfUnique();
		Object mapper = (json != null) ? json.mapper() : null;
		// Unlike getBean, getSingleton creates no lazy mapper.
		mappers.keySet()
			.stream()
			.filter((name) -> mapper != null && mapper.equals(this.beans.getSingleton(name)))
			.findFirst()
			.map(mappers::remove)
			.ifPresent((used) -> LOGGER.info(
					"Unless a deserializer creates their payloads, queues read JSON with the mapper {}, not with {}. To use another mapper, pass it to a JSON deserializer in the consumer factory",
					used, String.join(" or ", mappers.values())));
	}

	/**
	 * Adds a description for each bean name. Mappers for other formats, such as XML, do
	 * not count.
	 */
	private void addMappers(String className, int version, Map<String, String> mappers) {
		ClassLoader loader = this.beans.getBeanClassLoader();
		if (ClassUtils.isPresent(className, loader)) {
			for (String name : this.beans.getBeanNamesForType(ClassUtils.resolveClassName(className, loader), true,
					false)) {
				if (!String.valueOf(this.beans.getType(name, false)).contains(".jackson.dataformat.")) {
					mappers.put(name, "'" + name + "' (Jackson " + version + ")");
				}
			}
		}
	}

	private boolean readsJson(QueueDefinition definition) {
		return takesObjects(definition) && this.beans.getBeanProvider(QueueListenerContainerFactory.class)
			.stream()
			.flatMap((factory) -> factory.find(definition.id()).stream())
			.anyMatch((bound) -> bound.converter() instanceof OnDemandMessageConverter && bound.queue()
				.engines()
				.stream()
				.anyMatch((engine) -> bound.decoders().apply(engine.lane(), false).mayLeaveJson()));
	}

	/**
	 * {@code Object} counts, because a type variable or a type header can stand for any
	 * class.
	 */
	private static boolean takesObjects(QueueDefinition definition) {
		return definition.methods()
			.stream()
			.map((method) -> new Signature(method, method.getDeclaringClass(), definition.takesBatch()))
			.filter((signature) -> !signature.isBinary())
			.flatMap((signature) -> Stream.concat(Stream.ofNullable(signature.payload()),
					Stream.ofNullable(signature.recordValue())))
			.anyMatch((type) -> !BeanUtils.isSimpleValueType(Signature.classOf(type)));
	}

}
