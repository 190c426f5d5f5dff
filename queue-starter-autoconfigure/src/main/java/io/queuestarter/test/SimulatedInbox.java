package io.queuestarter.test;

import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;

import io.queuestarter.QueueInbox;

/**
 * The inbox of a {@link QueueSimulator}, which keeps the ids of processed records in
 * memory. It is also its own transaction manager, so that the ids of a failed attempt are
 * rolled back. Ids never expire. <em>Thread-safe.</em>
 */
final class SimulatedInbox extends AbstractPlatformTransactionManager implements QueueInbox {

	private static final long serialVersionUID = 1L;

	private final transient Set<String> committed = ConcurrentHashMap.newKeySet();

	/** Ids that the transaction of the thread has added. */
	private final transient ThreadLocal<Set<String>> added = ThreadLocal.withInitial(Set::of);

	@Override
	public Set<String> add(Set<String> ids) {
		Set<String> unknown = new HashSet<>(ids);
		unknown.removeAll(this.committed);
		this.added.set(unknown);
		return unknown;
	}

	@Override
	public int removeBefore(Instant time) {
		return 0;
	}

	@Override
	protected Object doGetTransaction() {
		return new Object();
	}

	@Override
	protected void doBegin(Object transaction, TransactionDefinition definition) {
		this.added.remove();
	}

	@Override
	protected void doCommit(DefaultTransactionStatus status) {
		this.committed.addAll(this.added.get());
	}

	@Override
	protected void doRollback(DefaultTransactionStatus status) {
		this.added.remove();
	}

}
