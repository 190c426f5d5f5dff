/**
 * Reads text, and names and units as people type them.
 */
@NullMarked
package io.queuestarter.internal.base.names;

import org.jspecify.annotations.NullMarked;
