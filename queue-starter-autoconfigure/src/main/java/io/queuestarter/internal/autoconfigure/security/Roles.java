package io.queuestarter.internal.autoconfigure.security;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.autoconfigure.KafkaQueueProperties.ShowPayloads;
import io.queuestarter.internal.base.names.Quotes;

/**
 * Which roles each use of the endpoints needs, according to the settings. One role of a
 * set is enough. An empty set admits nobody, and {@link #ANY} admits everybody whom the
 * application lets in.
 *
 * @param read roles that may read; the writers are among them
 * @param write roles that may make changes
 * @param payloads roles that may see keys, headers and payloads
 * @param keyLookup roles that may search for a whole key without seeing payloads
 */
public record Roles(Set<String> read, Set<String> write, Set<String> payloads, Set<String> keyLookup) {

	/** Leaves access to the application's own rules. */
	static final Set<String> ANY = Set.of("*");

	/**
	 * Reads the settings.
	 * @param properties the settings
	 * @return the roles
	 * @throws QueueConfigurationException if "*" stands where it has no clear meaning
	 */
	public static Roles of(KafkaQueueProperties properties) {
		Set<String> write = names("security.write-roles", properties.security().writeRoles());
		Set<String> read = readers(names("security.read-roles", properties.security().readRoles()), write);
		Set<String> operators = write.equals(ANY) ? Set.of() : write;
		KafkaQueueProperties.Dlq dlq = properties.dlq();
		return new Roles(read, write,
				viewers("dlq.show-payloads", dlq.showPayloads(), "dlq.roles", dlq.roles(), operators),
				viewers("dlq.key-lookup", dlq.keyLookup(), "dlq.key-lookup-roles", dlq.keyLookupRoles(), operators));
	}

	private static Set<String> readers(Set<String> read, Set<String> write) {
		if (read.equals(ANY) || (read.isEmpty() && write.isEmpty())) {
			return ANY;
		}
		if (write.equals(ANY) && !read.isEmpty()) {
			throw new QueueConfigurationException(
					"kafka-queue.security.write-roles is \"*\", so callers could make changes without one of the read-roles.",
					"Name the roles that may make changes, or remove read-roles and require them in your own filter chain.");
		}
		return Stream.concat(read.stream(), write.stream()).collect(Collectors.toUnmodifiableSet());
	}

	private static Set<String> viewers(String showKey, ShowPayloads show, String rolesKey, Set<String> written,
			Set<String> operators) {
		if (isAny(written)) {
			throw new QueueConfigurationException(
					"kafka-queue." + rolesKey + " is " + written + ", but must name roles.",
					"Name them. To admit everybody who may read, set kafka-queue." + showKey + " to always.");
		}
		Set<String> named = names(rolesKey, written);
		return switch (show) {
			case NEVER -> Set.of();
			case WHEN_AUTHORIZED -> named.isEmpty() ? operators : named;
			case ALWAYS -> ANY;
		};
	}

	/**
	 * Returns each role stripped, and also as it is written, because the roles of a user
	 * may be written in the same way.
	 */
	private static Set<String> names(String key, Set<String> written) {
		Set<String> names = stripped(written);
		if (names.isEmpty() || names.equals(ANY)) {
			return names;
		}
		if (isAny(written)) {
			throw new QueueConfigurationException("kafka-queue." + key + " is " + written + ".",
					"Set either roles, or \"*\" alone to leave access to your own rules.");
		}
		return Stream.concat(names.stream(), written.stream().filter(Roles::isName))
			.collect(Collectors.toUnmodifiableSet());
	}

	/**
	 * Whether a list of roles has "*".
	 * @param written the roles as they stand in a setting
	 * @return whether it leaves access to the application
	 */
	public static boolean isAny(Collection<String> written) {
		return stripped(written).containsAll(ANY);
	}

	/**
	 * Properties files and environment variables keep the quotes and brackets of {@code
	 * "DEV,OPS"} or {@code [DEV, OPS]}.
	 */
	private static Set<String> stripped(Collection<String> written) {
		List<String> names = new ArrayList<>(Quotes.stripEach(written));
		int last = names.size() - 1;
		if (last >= 0 && names.get(0).startsWith("[") && names.get(last).endsWith("]")) {
			names.set(0, names.get(0).substring(1));
			names.set(last, names.get(last).substring(0, names.get(last).length() - 1));
		}
		return Quotes.stripEach(names).stream().filter(Roles::isName).collect(Collectors.toUnmodifiableSet());
	}

	private static boolean isName(String role) {
		return !Quotes.strip(role).isEmpty();
	}

	/**
	 * Whether each request needs a role. Only then may a filter chain of ours take the
	 * place of the application's.
	 * @return whether reading needs one
	 */
	public boolean coverAllRequests() {
		return !this.read.equals(ANY);
	}

	/**
	 * Whether the settings let anybody see payloads.
	 * @return {@code false} if they are hidden from all callers
	 */
	public boolean canShowPayloads() {
		return !this.payloads.isEmpty();
	}

}
