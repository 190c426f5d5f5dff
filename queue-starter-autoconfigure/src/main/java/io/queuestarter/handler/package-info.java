/**
 * An exception that dead letters and settings name.
 */
@NullMarked
package io.queuestarter.handler;

import org.jspecify.annotations.NullMarked;
