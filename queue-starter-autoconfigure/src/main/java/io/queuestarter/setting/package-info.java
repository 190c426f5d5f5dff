/**
 * The settings of a queue, each with its description, default and limits.
 */
@NullMarked
package io.queuestarter.setting;

import org.jspecify.annotations.NullMarked;
