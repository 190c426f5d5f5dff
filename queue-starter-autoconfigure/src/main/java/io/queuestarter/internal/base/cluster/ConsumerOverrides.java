package io.queuestarter.internal.base.cluster;

import java.util.Map;

import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.ConsumerFactory;

/**
 * How the consumers of a listener differ from those of the application.
 *
 * @param factory replaces the application's consumer factory, or {@code null}
 * @param properties override the factory's
 */
public record ConsumerOverrides(@Nullable ConsumerFactory<?, ?> factory, Map<String, String> properties) {

}
