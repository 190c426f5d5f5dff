/**
 * Sessions and static members of the consumer group.
 */
@NullMarked
package io.queuestarter.internal.engine.consumer.membership;

import org.jspecify.annotations.NullMarked;
