/**
 * Sending records to queues.
 */
@NullMarked
package io.queuestarter.send;

import org.jspecify.annotations.NullMarked;
