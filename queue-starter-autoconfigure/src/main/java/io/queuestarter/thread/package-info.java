/**
 * Creation of all threads of the starter.
 */
@NullMarked
package io.queuestarter.thread;

import org.jspecify.annotations.NullMarked;
