/**
 * One attempt to process a record, and what its handler knows of it.
 */
@NullMarked
package io.queuestarter.internal.engine.delivery.attempt;

import org.jspecify.annotations.NullMarked;
