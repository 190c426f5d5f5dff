package io.queuestarter.internal.view.report.status;

import java.util.List;

import io.queuestarter.internal.engine.consumer.snapshot.KeyFigures;

/**
 * What one instance reports on the keys that wait there.
 *
 * @param failing number of keys whose first record has failed
 * @param behindFailing number of their unfinished records
 * @param listed the keys that have failed longest, the deepest and the oldest
 */
public record Keys(int failing, long behindFailing, List<KeyStatus> listed) {

	public static Keys of(KeyFigures figures) {
		return new Keys(figures.failing(), figures.behindFailing(),
				figures.listed().stream().map(KeyStatus::of).toList());
	}

}
