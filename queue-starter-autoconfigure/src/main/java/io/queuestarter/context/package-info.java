/**
 * The interceptor that passes lane and zone on to the records that a handler sends.
 */
@NullMarked
package io.queuestarter.context;

import org.jspecify.annotations.NullMarked;
