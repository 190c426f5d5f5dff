/**
 * Stores the commands of operators, and turns them into directives.
 */
@NullMarked
package io.queuestarter.internal.control.commands;

import org.jspecify.annotations.NullMarked;
