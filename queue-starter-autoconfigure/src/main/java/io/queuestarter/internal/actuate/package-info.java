/**
 * What the endpoints are made of.
 */
@NullMarked
package io.queuestarter.internal.actuate;

import org.jspecify.annotations.NullMarked;
