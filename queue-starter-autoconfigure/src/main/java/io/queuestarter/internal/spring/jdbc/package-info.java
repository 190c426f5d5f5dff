/**
 * Checks what the inbox and the outbox need from the application's transactions.
 */
@NullMarked
package io.queuestarter.internal.spring.jdbc;

import org.jspecify.annotations.NullMarked;
