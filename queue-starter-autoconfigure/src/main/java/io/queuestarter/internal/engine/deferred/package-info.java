/**
 * Lets the backlog of a failing or busy key, tenant or lane wait in the log, so that it
 * stops no other.
 */
@NullMarked
package io.queuestarter.internal.engine.deferred;

import org.jspecify.annotations.NullMarked;
