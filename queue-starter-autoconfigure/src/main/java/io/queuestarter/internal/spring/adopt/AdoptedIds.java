package io.queuestarter.internal.spring.adopt;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.base.names.Spelling;

/**
 * The value of {@code kafka-queue.adopt}, which selects the {@code @KafkaListener}s that
 * run as queues.
 *
 * @param ids the ids of listeners, or {@code *} for all
 * @param origin where the property is set, for messages
 * @param configured the ids that have settings under {@code kafka-queue.listeners}
 */
public record AdoptedIds(List<String> ids, String origin, Set<String> configured) {

	private static final String ALL = "*";

	/**
	 * Removes quotes and brackets, which properties files keep, and the words that mean
	 * no listener. These include {@code false}, because YAML reads {@code off} as that.
	 */
	public AdoptedIds {
		ids = ids.stream()
			.map((id) -> LenientHeaders.unquoted(id.replaceAll("[\\[\\]\"']", "")))
			.filter((id) -> !id.matches("(?i)|none|false|off"))
			.toList();
	}

	boolean includes(String id, Collection<String> all) {
		return includesAll() || names(id, all);
	}

	/**
	 * Whether the value lists a listener by its id, and not only by {@code *}.
	 * @param all the ids of all listeners and queues
	 */
	boolean names(String id, Collection<String> all) {
		return Names.keyOf(id, this.ids, all).isPresent();
	}

	boolean includesAll() {
		return this.ids.contains(ALL);
	}

	/**
	 * Whether the application relies on a listener being a queue, because it lists the id
	 * or has settings for it. If such a listener cannot be adopted, startup fails.
	 */
	boolean requires(String id, Collection<String> all) {
		return Names.keyOf(id, this.ids, all).or(() -> Names.keyOf(id, this.configured, all)).isPresent();
	}

	void refuseUnknown(Collection<String> all) {
		for (String id : this.ids) {
			if (!id.equals(ALL) && all.stream().noneMatch((known) -> Names.fold(known).equals(Names.fold(id)))) {
				throw new QueueConfigurationException(
						this.origin + " names '" + Text.printable(id) + "', but no @KafkaListener has that id.",
						"Use \"*\", or some of " + new TreeSet<>(all) + " with commas between them."
								+ Spelling.suggestion(id, all)
								+ " A bean that is lazy or has @RefreshScope is created too late for adoption.");
			}
		}
	}

}
