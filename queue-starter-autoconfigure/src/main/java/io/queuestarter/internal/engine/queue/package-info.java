/**
 * Queues of this instance: settings, state, and the components their consumers share.
 */
@NullMarked
package io.queuestarter.internal.engine.queue;

import org.jspecify.annotations.NullMarked;
