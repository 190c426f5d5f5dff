/**
 * Keeps a merged letter of an ordered queue from overwriting a newer record of its key.
 */
@NullMarked
package io.queuestarter.internal.control.jobs.order;

import org.jspecify.annotations.NullMarked;
