/**
 * What the auto-configurations are made of.
 */
@NullMarked
package io.queuestarter.internal.autoconfigure;

import org.jspecify.annotations.NullMarked;
