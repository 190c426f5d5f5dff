/**
 * The answers of the endpoints, and what builds them.
 */
@NullMarked
package io.queuestarter.internal.actuate.answer;

import org.jspecify.annotations.NullMarked;
