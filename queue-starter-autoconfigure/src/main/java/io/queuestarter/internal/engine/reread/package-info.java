/**
 * Reads parts of the log again, with a consumer outside the group.
 */
@NullMarked
package io.queuestarter.internal.engine.reread;

import org.jspecify.annotations.NullMarked;
