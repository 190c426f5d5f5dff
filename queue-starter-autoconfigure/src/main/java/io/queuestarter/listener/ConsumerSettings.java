package io.queuestarter.listener;

import java.util.HashMap;
import java.util.Map;
import java.util.Properties;

import org.jspecify.annotations.Nullable;

/**
 * Consumer properties of a queue.
 *
 * @param application those of the application's consumer factory
 * @param listener those of the annotation, which override them
 */
record ConsumerSettings(Map<String, Object> application, Properties listener) {

	@Nullable Object get(String name) {
		String own = this.listener.getProperty(name);
		return (own != null) ? own : this.application.get(name);
	}

	Map<String, Object> all() {
		Map<String, Object> all = new HashMap<>(this.application);
		this.listener.stringPropertyNames().forEach((name) -> all.put(name, this.listener.getProperty(name)));
		return all;
	}

}
