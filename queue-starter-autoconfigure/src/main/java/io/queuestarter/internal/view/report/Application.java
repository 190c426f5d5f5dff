package io.queuestarter.internal.view.report;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * The application that an instance runs. Instances of earlier releases report neither
 * value.
 *
 * @param version its version, or {@code null} if Spring Boot does not know it
 * @param started when it was started
 */
public record Application(@Nullable String version, @Nullable Instant started) {

}
