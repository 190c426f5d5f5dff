/**
 * Queues that deliver their records to an HTTP or gRPC endpoint.
 */
@NullMarked
package io.queuestarter.internal.spring.push;

import org.jspecify.annotations.NullMarked;
