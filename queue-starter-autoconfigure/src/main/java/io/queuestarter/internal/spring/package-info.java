/**
 * Connects queues to the application.
 */
@NullMarked
package io.queuestarter.internal.spring;

import org.jspecify.annotations.NullMarked;
