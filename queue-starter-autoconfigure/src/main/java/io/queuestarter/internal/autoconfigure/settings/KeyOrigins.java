package io.queuestarter.internal.autoconfigure.settings;

import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;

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
		ConfigurationPropertyName name = ConfigurationPropertyName.adapt(key, '.');
		for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
			ConfigurationProperty property = source.getConfigurationProperty(name);
			if (property == null && source instanceof IterableConfigurationPropertySource names) {
				property = names.stream()
					.filter(name::isAncestorOf)
					.findFirst()
					.map(source::getConfigurationProperty)
					.orElse(null);
			}
			if (property != null && property.getOrigin() != null) {
				return key + " (" + property.getOrigin() + ")";
			}
		}
		return key;
	}

}
