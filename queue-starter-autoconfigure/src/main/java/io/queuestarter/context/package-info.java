/**
 * Public types for lanes and zones.
 */
@NullMarked
package io.queuestarter.context;

import org.jspecify.annotations.NullMarked;
