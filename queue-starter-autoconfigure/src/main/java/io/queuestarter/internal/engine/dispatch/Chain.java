package io.queuestarter.internal.engine.dispatch;

import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * A list whose members hold the links, so that each can leave in constant time. Unlike a
 * collection, it can be read while it changes; the result is then worthless, but
 * harmless. The {@link Dispatcher}'s lock guards all changes.
 */
class Chain<L extends Chain.Link<L>> {

	@Nullable L first;

	@Nullable L last;

	int size;

	final void add(L link) {
		addAfter(this.last, link);
	}

	/** Adds a link behind a member, or with null as the first. */
	final void addAfter(@Nullable L previous, L link) {
		L next = (previous != null) ? previous.next : this.first;
		link.chain = this;
		join(previous, link);
		join(link, next);
		this.size++;
	}

	final void remove(L link) {
		join(link.previous, link.next);
		link.chain = null;
		link.previous = null;
		link.next = null;
		this.size--;
	}

	private void join(@Nullable L one, @Nullable L next) {
		if (one != null) {
			one.next = next;
		}
		else {
			this.first = next;
		}
		if (next != null) {
			next.previous = one;
		}
		else {
			this.last = one;
		}
	}

	final List<L> toList() {
		List<L> all = new ArrayList<>(this.size);
		for (L link = this.first; link != null; link = link.next) {
			all.add(link);
		}
		return all;
	}

	/** A member of at most one chain at a time. */
	static class Link<L extends Link<L>> {

		@Nullable Chain<L> chain;

		@Nullable L previous;

		@Nullable L next;

	}

}
