/**
 * Reads new records before a backlog, and the gaps beside them.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.freshfirst;

import org.jspecify.annotations.NullMarked;
