/**
 * Finds a record that kills the process, by the marks that owners leave in their commits.
 */
@NullMarked
package io.queuestarter.internal.engine.crash;

import org.jspecify.annotations.NullMarked;
