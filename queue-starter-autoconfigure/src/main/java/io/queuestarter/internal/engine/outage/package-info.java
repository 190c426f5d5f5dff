/**
 * Pauses a queue while the systems it depends on are down.
 */
@NullMarked
package io.queuestarter.internal.engine.outage;

import org.jspecify.annotations.NullMarked;
