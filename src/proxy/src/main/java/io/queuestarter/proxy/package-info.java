/**
 * The executable proxy, which delivers records to HTTP and gRPC services. It reads its
 * queues from configuration files, and applies changes to them while it runs.
 */
@NullMarked
package io.queuestarter.proxy;

import org.jspecify.annotations.NullMarked;
