/**
 * Looks for records that could start behind those of paused tenants, without copying any.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.scout;

import org.jspecify.annotations.NullMarked;
