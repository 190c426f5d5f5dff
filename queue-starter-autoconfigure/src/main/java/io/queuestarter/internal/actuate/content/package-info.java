/**
 * What one user sees of keys, payloads and headers, after hiding, masking and truncation.
 */
@NullMarked
package io.queuestarter.internal.actuate.content;

import org.jspecify.annotations.NullMarked;
