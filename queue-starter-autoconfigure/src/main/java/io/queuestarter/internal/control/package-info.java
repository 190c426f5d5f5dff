/**
 * What runs beside the engine and tells it what to do: commands, checks of topics, and
 * jobs.
 */
@NullMarked
package io.queuestarter.internal.control;

import org.jspecify.annotations.NullMarked;
