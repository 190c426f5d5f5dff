/**
 * Runs the dead-letter listeners of a queue, as a second queue that reads its dead-letter
 * topics.
 */
@NullMarked
package io.queuestarter.internal.spring.letters;

import org.jspecify.annotations.NullMarked;
