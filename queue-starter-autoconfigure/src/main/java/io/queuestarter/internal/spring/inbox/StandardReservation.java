package io.queuestarter.internal.spring.inbox;

import java.util.Set;
import java.util.UUID;

import org.springframework.jdbc.core.ConnectionCallback;

import io.queuestarter.internal.engine.delivery.transaction.HiddenRollback;

/**
 * A reservation in standard SQL. A row with a random id, the <em>probe</em>, stays in the
 * table while the handler runs. If it is gone before the commit, the transaction was
 * rolled back unnoticed. If it survives a rollback, the handler has committed. <em>Worker
 * thread only.</em>
 */
final class StandardReservation implements Reservation {

	private final Set<String> probe = Set.of(UUID.randomUUID().toString());

	private final InboxTable table;

	private IdRows rows;

	/** Reserves ids, and throws a {@code DuplicateKeyException} if one exists. */
	StandardReservation(InboxTable table, IdRows rows, Set<String> ids) {
		this.table = table;
		this.rows = rows;
		rows.insert(ids);
		InboxTable.requireDeleted(rows.delete(ids));
		rows.insert(this.probe);
	}

	@Override
	public void store(Set<String> ids) {
		this.rows.jdbc().execute((ConnectionCallback<Boolean>) HiddenRollback::check);
		this.rows = this.table.ownOrDefault(this.rows, (each) -> each.delete(this.probe))
			.orElseThrow(HiddenRollback::failure);
		this.rows.insert(ids);
	}

	@Override
	public boolean abandon() {
		// Query first, because InnoDB would lock a gap to delete a missing row.
		return this.table.ownOrDefault(this.rows, (each) -> !each.find(this.probe).isEmpty() && each.delete(this.probe))
			.isPresent();
	}

	@Override
	public IdRows rows() {
		return this.rows;
	}

}
