/**
 * Finds records by key, content or id in all topics of a queue, and tells what has become
 * of them.
 */
@NullMarked
package io.queuestarter.internal.view.search;

import org.jspecify.annotations.NullMarked;
