/**
 * Sending records to queues.
 */
@NullMarked
package io.queuestarter.internal.spring.send;

import org.jspecify.annotations.NullMarked;
