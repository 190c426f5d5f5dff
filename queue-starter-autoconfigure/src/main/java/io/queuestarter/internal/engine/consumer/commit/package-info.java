/**
 * Schedules and sends the commits of one consumer.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.commit;

import org.jspecify.annotations.NullMarked;
