/**
 * Makes room in a partition's window and memory, so that waiting records do not keep
 * later ones from being read.
 */
@NullMarked
package io.queuestarter.internal.engine.room;

import org.jspecify.annotations.NullMarked;
