/**
 * Exceptions of the delivery to HTTP and gRPC endpoints. Their class names are stored in
 * dead letters, and may be used in settings.
 */
@NullMarked
package io.queuestarter.push;

import org.jspecify.annotations.NullMarked;
