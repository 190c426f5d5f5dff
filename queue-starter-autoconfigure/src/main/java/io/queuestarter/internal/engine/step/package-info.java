/**
 * What a step of the work between two polls is; {@code ConsumerWiring} has their list.
 */
@NullMarked
package io.queuestarter.internal.engine.step;

import org.jspecify.annotations.NullMarked;
