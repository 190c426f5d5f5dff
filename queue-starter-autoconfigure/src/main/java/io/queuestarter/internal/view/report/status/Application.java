package io.queuestarter.internal.view.report.status;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * The application that an instance runs. A report that was stored before format version
 * 20 may lack its values.
 *
 * @param version its version, or {@code null} if Spring Boot does not know it
 * @param started when it was started
 * @param starter release and commit of this library
 */
public record Application(@Nullable String version, @Nullable Instant started, @Nullable String starter) {

}
