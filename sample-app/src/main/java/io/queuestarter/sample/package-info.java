/**
 * Example service that takes orders from the commit to their charge or failure. Copy from
 * here; the demos are in {@code demo}.
 */
@NullMarked
package io.queuestarter.sample;

import org.jspecify.annotations.NullMarked;
