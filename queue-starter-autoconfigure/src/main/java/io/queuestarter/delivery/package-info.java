/**
 * An exception whose class name is stored in dead letters.
 */
@NullMarked
package io.queuestarter.delivery;

import org.jspecify.annotations.NullMarked;
