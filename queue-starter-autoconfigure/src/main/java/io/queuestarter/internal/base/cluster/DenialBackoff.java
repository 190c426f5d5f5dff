package io.queuestarter.internal.base.cluster;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

/**
 * Decides when a background check may repeat a request that the cluster has denied.
 * <em>Thread-safe.</em>
 * <p>
 * Each denied request adds a line to the brokers' audit log, so the pause between
 * requests doubles: 30 seconds, 60, 120, and so on up to ten minutes.
 * <p>
 * A new permission is noticed sooner by listing all topics or groups, at most every 15
 * seconds. Such a list leaves out denied resources without logging that. A resource that
 * holds state exists, so it appears in the list as soon as access is granted.
 */
final class DenialBackoff {

	private static final long LIST_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

	private static final long MAX_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(10);

	private final LongSupplier nanoTime;

	private final Map<String, Denial> denials = new ConcurrentHashMap<>();

	/**
	 * The last list of visible resources. Volatile; two threads may both request a new
	 * list.
	 */
	private volatile @Nullable Listing listing;

	DenialBackoff(LongSupplier nanoTime) {
		this.nanoTime = nanoTime;
	}

	/**
	 * Returns the last denial for a topic or group, or null if the request may be sent.
	 * The pause is 30 seconds plus the time between the first and the last denial, which
	 * doubles it each time: denials at 0, 30 and 90 seconds give a pause of 120.
	 * @param visible lists the resources that may be described
	 */
	@Nullable ClusterException activeDenial(String name, Supplier<Set<String>> visible) {
		Denial denial = this.denials.get(name);
		if (denial == null) {
			return null;
		}
		long now = this.nanoTime.getAsLong();
		long pause = Math.min(MAX_PAUSE_NANOS, 2 * LIST_INTERVAL_NANOS + denial.lastNanos() - denial.firstNanos());
		long waited = now - denial.lastNanos();
		boolean isDue = waited >= pause || (waited >= LIST_INTERVAL_NANOS && listed(visible, now).contains(name));
		return isDue ? null : denial.error();
	}

	private Set<String> listed(Supplier<Set<String>> visible, long now) {
		Listing last = this.listing;
		if (last == null || now - last.nanos() >= LIST_INTERVAL_NANOS) {
			// If the list fails, it is not requested again at once.
			this.listing = new Listing(Set.of(), now);
			last = new Listing(visible.get().stream().filter(this.denials::containsKey).collect(Collectors.toSet()),
					now);
			this.listing = last;
		}
		return last.names();
	}

	/** Sends a request, and remembers whether it was denied or refused. */
	<T> T sendAndTrack(String name, Supplier<T> request) {
		try {
			T answer = request.get();
			this.denials.remove(name);
			return answer;
		}
		catch (ClusterException ex) {
			if (ex.isDenied() || ex.isRefused()) {
				long now = this.nanoTime.getAsLong();
				this.denials.merge(name, new Denial(ex, now, now),
						(first, next) -> new Denial(ex, first.firstNanos(), now));
			}
			throw ex;
		}
	}

	private record Denial(ClusterException error, long firstNanos, long lastNanos) {
	}

	/** The resources that were denied earlier, but were in the list at that time. */
	private record Listing(Set<String> names, long nanos) {
	}

}
