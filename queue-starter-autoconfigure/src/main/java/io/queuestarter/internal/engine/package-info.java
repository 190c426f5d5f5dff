/**
 * Takes a record from poll to commit.
 */
@NullMarked
package io.queuestarter.internal.engine;

import org.jspecify.annotations.NullMarked;
