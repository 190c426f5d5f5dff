/**
 * Problems that operators should know of.
 */
@NullMarked
package io.queuestarter.internal.base.finding;

import org.jspecify.annotations.NullMarked;
