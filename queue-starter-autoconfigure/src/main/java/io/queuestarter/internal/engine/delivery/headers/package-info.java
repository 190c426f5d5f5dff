/**
 * Origin, history and schedule of a record, as its topic and headers tell them.
 */
@NullMarked
package io.queuestarter.internal.engine.delivery.headers;

import org.jspecify.annotations.NullMarked;
