/**
 * The list of all recurring work.
 */
@NullMarked
package io.queuestarter.background;

import org.jspecify.annotations.NullMarked;
