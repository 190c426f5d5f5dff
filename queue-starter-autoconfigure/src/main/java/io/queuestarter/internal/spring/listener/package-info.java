/**
 * Creates the listener containers of annotated methods, from their settings.
 */
@NullMarked
package io.queuestarter.internal.spring.listener;

import org.jspecify.annotations.NullMarked;
