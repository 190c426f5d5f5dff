/**
 * Exceptions of push delivery, which dead letters and settings name.
 */
@NullMarked
package io.queuestarter.push;

import org.jspecify.annotations.NullMarked;
