/**
 * The executable proxy: it reads its queues from a file, and follows that file.
 */
@NullMarked
package io.queuestarter.proxy;

import org.jspecify.annotations.NullMarked;
