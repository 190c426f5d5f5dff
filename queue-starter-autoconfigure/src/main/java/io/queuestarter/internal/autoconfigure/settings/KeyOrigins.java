package io.queuestarter.internal.autoconfigure.settings;

import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;

import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;

import io.queuestarter.internal.base.names.Names;

/**
 * Finds the file and line in which a configuration key is set, so that an error message
 * can point there. An instance reads the names of each source once, because thousands of
 * lanes ask for their keys. <em>Not thread-safe.</em>
 */
public final class KeyOrigins {

	private final Environment environment;

	/** For each source, the first name that is, or begins with, a folded name. */
	private final Map<ConfigurationPropertySource, Map<String, ConfigurationPropertyName>> indexes = new IdentityHashMap<>();

	KeyOrigins(Environment environment) {
		this.environment = environment;
	}

	/**
	 * Describes a key for an error message.
	 * @param key a key below {@code kafka-queue}, or the beginning of several
	 * @param environment the configuration
	 * @return the key, with file and line if they are known
	 */
	public static String of(String key, Environment environment) {
		return key + new KeyOrigins(environment).locationOf(ConfigurationPropertyName.adapt(key, '.'));
	}

	String of(ConfigurationPropertyName name) {
		return name + locationOf(name);
	}

	private String locationOf(ConfigurationPropertyName name) {
		for (ConfigurationPropertySource source : ConfigurationPropertySources.get(this.environment)) {
			ConfigurationProperty property = source.getConfigurationProperty(name);
			if (property == null && source instanceof IterableConfigurationPropertySource names) {
				// A list or map has no origin itself, so take that of an element. Also
				// accept other spellings of the queue's id.
				ConfigurationPropertyName similar = this.indexes.computeIfAbsent(source, (same) -> indexOf(names))
					.get(Names.fold(name.toString()));
				property = (similar != null) ? source.getConfigurationProperty(similar) : null;
			}
			if (property != null) {
				return (property.getOrigin() != null) ? " (" + property.getOrigin() + ")" : "";
			}
		}
		return "";
	}

	private static Map<String, ConfigurationPropertyName> indexOf(IterableConfigurationPropertySource source) {
		Map<String, ConfigurationPropertyName> index = new HashMap<>();
		source.stream().filter(VariableNames.ROOT::isAncestorOf).forEach((name) -> {
			StringBuilder folded = new StringBuilder();
			for (int element = 0; element < name.getNumberOfElements(); element++) {
				index.putIfAbsent(folded.append(Names.fold(name.getElement(element, Form.ORIGINAL))).toString(), name);
			}
		});
		return index;
	}

}
