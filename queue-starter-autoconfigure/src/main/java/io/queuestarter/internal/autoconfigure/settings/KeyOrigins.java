package io.queuestarter.internal.autoconfigure.settings;

import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;

import io.queuestarter.internal.base.names.Names;

/**
 * Finds the file and line in which a configuration key is set, so that an error message
 * can point there.
 */
public final class KeyOrigins {

	private KeyOrigins() {
	}

	/**
	 * Describes a key for an error message.
	 * @param key a key, or the beginning of several
	 * @param environment the configuration
	 * @return the key, with file and line if they are known
	 */
	public static String of(String key, Environment environment) {
		return key + locationOf(ConfigurationPropertyName.adapt(key, '.'), environment);
	}

	static String of(ConfigurationPropertyName name, Environment environment) {
		return name + locationOf(name, environment);
	}

	private static String locationOf(ConfigurationPropertyName name, Environment environment) {
		for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
			ConfigurationProperty property = source.getConfigurationProperty(name);
			if (property == null && source instanceof IterableConfigurationPropertySource names) {
				// A list or map has no origin itself, so take that of an element. Also
				// accept other spellings of the queue's id.
				property = names.stream()
					.filter((other) -> name.isAncestorOf(other) || (VariableNames.ROOT.isAncestorOf(other)
							&& Names.fold(other.toString()).equals(Names.fold(name.toString()))))
					.findFirst()
					.map(source::getConfigurationProperty)
					.orElse(null);
			}
			if (property != null) {
				return (property.getOrigin() != null) ? " (" + property.getOrigin() + ")" : "";
			}
		}
		return "";
	}

}
