/**
 * Takes a record from poll to commit.
 * <p>
 * The package {@code consumer} polls records, and {@code ledger} tracks their offsets.
 * {@code admission} decides whether a record runs now, {@code waiting} holds the records
 * that must wait, and {@code dispatch} gives out slots. {@code room} keeps waiting
 * records from blocking their partition. {@code handler} calls the application, and
 * {@code settle} acts on the result. {@code queue} connects these parts for one queue.
 */
@NullMarked
package io.queuestarter.internal.engine;

import org.jspecify.annotations.NullMarked;
