/**
 * Notes how each record has ended, so that operators can look it up later.
 */
@NullMarked
package io.queuestarter.internal.engine.journal;

import org.jspecify.annotations.NullMarked;
