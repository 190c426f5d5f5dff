/**
 * Deliveries: polled records with their state, their failures and the reason why they
 * wait.
 */
@NullMarked
package io.queuestarter.internal.engine.delivery;

import org.jspecify.annotations.NullMarked;
