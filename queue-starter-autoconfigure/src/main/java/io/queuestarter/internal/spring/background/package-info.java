/**
 * The list of all recurring work.
 */
@NullMarked
package io.queuestarter.internal.spring.background;

import org.jspecify.annotations.NullMarked;
