package io.queuestarter.internal.engine.delivery.range;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * Holds back the records of an ordered source partition after its assignment and after
 * each pause, until its side partition has been read. Dead letters may have been merged
 * there that must run before these records. <em>Thread-safe.</em>
 */
public final class AwaitedLetters implements RecordHolder {

	private final IntSupplier endedPauses;

	private final BooleanSupplier readsSideTopic;

	private final Queue<Runnable> parked = new ConcurrentLinkedQueue<>();

	/**
	 * Volatile; the number of pauses that had ended before the side partition was read.
	 */
	private volatile int readAfterPauses = -1;

	/**
	 * Begins the wait of a new assignment.
	 * @param endedPauses counts the operators' pauses that have ended
	 * @param readsSideTopic whether the side topic has ever had a record
	 */
	public AwaitedLetters(IntSupplier endedPauses, BooleanSupplier readsSideTopic) {
		this.endedPauses = endedPauses;
		this.readsSideTopic = readsSideTopic;
	}

	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		if (!isWaiting() || !request.isOrdered()) {
			return true;
		}
		Consumer<Delivery> dispatch = request.dispatch();
		if (delivery.park(DeliveryState.QUEUED, WaitReason.KEY, Delivery.NOT_KNOWN)) {
			this.parked.add(() -> {
				if (delivery.waits().waitedFor(WaitReason.KEY)) {
					dispatch.accept(delivery);
				}
			});
			// The consumer thread may have just ended the wait.
			if (!isWaiting()) {
				dispatchParked();
			}
		}
		return false;
	}

	/** Whether the records are held back now. */
	public boolean isWaiting() {
		return this.readAfterPauses != this.endedPauses.getAsInt() && this.readsSideTopic.getAsBoolean();
	}

	/**
	 * Ends the wait.
	 * @param pauses the number of ended pauses from before the side partition's end was
	 * asked for
	 */
	public void end(int pauses) {
		this.readAfterPauses = pauses;
		dispatchParked();
	}

	/**
	 * If another pause has ended, the records are parked again, so the count is fixed.
	 */
	private void dispatchParked() {
		for (int left = this.parked.size(); left > 0; left--) {
			Runnable dispatch = this.parked.poll();
			if (dispatch != null) {
				dispatch.run();
			}
		}
	}

}
