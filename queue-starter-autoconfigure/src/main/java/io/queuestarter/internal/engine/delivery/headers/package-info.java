/**
 * Reads the origin, earlier attempts and schedule of a record from its topic and headers.
 */
@NullMarked
package io.queuestarter.internal.engine.delivery.headers;

import org.jspecify.annotations.NullMarked;
