package io.queuestarter.internal.control.browse.count;

import io.queuestarter.internal.control.browse.resolved.LetterLog;

/**
 * What the count of a queue's letters has found in one dead-letter partition.
 *
 * @param log its offsets, and which of them are resolved
 * @param bytesFromOldest estimated size of the records from the queue's first unresolved
 * letter to the end, without compression; 0 if there is no such letter
 */
public record PartitionOverview(LetterLog log, long bytesFromOldest) {

}
