/**
 * Stores the commands of operators in commit metadata, and applies them to the queue on
 * each instance.
 */
@NullMarked
package io.queuestarter.internal.control.commands;

import org.jspecify.annotations.NullMarked;
