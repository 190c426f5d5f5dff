/**
 * What the application has declared about its queues, and the checks of it.
 */
@NullMarked
package io.queuestarter.internal.spring.listener.definition;

import org.jspecify.annotations.NullMarked;
