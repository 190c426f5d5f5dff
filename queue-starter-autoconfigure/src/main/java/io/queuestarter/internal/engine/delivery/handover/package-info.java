/**
 * Handovers: handler calls that continue after their partition has moved to another
 * owner. ADR 15 has the protocol.
 */
@NullMarked
package io.queuestarter.internal.engine.delivery.handover;

import org.jspecify.annotations.NullMarked;
