/**
 * How a setting is defined, and the choices of settings that the engine shares.
 */
@NullMarked
package io.queuestarter.internal.base.setting;

import org.jspecify.annotations.NullMarked;
