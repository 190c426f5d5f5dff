/**
 * Creation of all threads of the starter.
 */
@NullMarked
package io.queuestarter.internal.base.thread;

import org.jspecify.annotations.NullMarked;
