/**
 * Problems that operators should know of.
 */
@NullMarked
package io.queuestarter.finding;

import org.jspecify.annotations.NullMarked;
