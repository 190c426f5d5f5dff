/**
 * Reads lane and zone from record headers and copies these headers to outgoing records.
 */
@NullMarked
package io.queuestarter.internal.base.context;

import org.jspecify.annotations.NullMarked;
