/**
 * Background work that controls the engine: commands of operators, checks of topics, and
 * dead-letter jobs.
 */
@NullMarked
package io.queuestarter.internal.control;

import org.jspecify.annotations.NullMarked;
