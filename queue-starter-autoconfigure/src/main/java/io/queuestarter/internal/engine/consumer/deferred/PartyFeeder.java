package io.queuestarter.internal.engine.consumer.deferred;

import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.consumer.intake.RangeReader;
import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.deferred.DeferredParties;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * The step that dispatches the next records of {@link DeferredParties}, which a sweep has
 * read ahead. <em>Consumer thread only.</em>
 */
public final class PartyFeeder implements PollStep {

	private final Intake intake;

	private boolean isBusy;

	public PartyFeeder(Intake intake) {
		this.intake = intake;
	}

	@Override
	public void run(long nowNanos) {
		this.isBusy = false;
		if (!this.intake.strategies().mayHaveBacklogsInLog()) {
			return;
		}
		for (RangeReader reader : this.intake.flowControl().busy()) {
			BacklogTable table = this.intake.strategies().tableOf(reader.id());
			if (table != null && !table.parties().isEmpty()) {
				DeferredParties parties = table.parties();
				OwnedPartition partition = this.intake.requirePartition(reader.id());
				parties.dispatch(() -> this.intake.admitsAgain(partition),
						(record, take) -> this.intake.admitAgain(partition, record, take), nowNanos);
				this.isBusy |= parties.isBusy();
			}
		}
	}

	/** No signal tells when a record has ended. */
	@Override
	public long nanosUntilDue(long nowNanos) {
		return this.isBusy ? SOON_NANOS : NO_DEADLINE;
	}

}
