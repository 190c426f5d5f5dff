/**
 * Decides what happens to a record when its attempt ends: settled, retried or
 * dead-lettered. The first outcome wins.
 */
@NullMarked
package io.queuestarter.internal.engine.settle;

import org.jspecify.annotations.NullMarked;
