package io.queuestarter.internal.autoconfigure.security;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.names.Quotes;

/**
 * Reads a list of roles. Properties files and environment variables keep the quotes and
 * brackets of {@code "DEV,OPS"} or {@code [DEV, OPS]}.
 */
public final class RoleNames {

	private RoleNames() {
	}

	/**
	 * Returns each role without those characters, and also as it is written, because the
	 * roles of a user may be written in the same way. So a list never becomes empty,
	 * which can stand for all users.
	 * @param written the roles as they stand in the setting
	 * @return both spellings of each
	 */
	public static Set<String> of(Collection<String> written) {
		List<String> names = new ArrayList<>(Quotes.stripEach(written));
		int last = names.size() - 1;
		if (last >= 0 && names.get(0).startsWith("[") && names.get(last).endsWith("]")) {
			names.set(0, names.get(0).substring(1));
			names.set(last, names.get(last).substring(0, names.get(last).length() - 1));
		}
		return Stream.concat(written.stream(), Quotes.stripEach(names).stream().filter(StringUtils::hasText))
			.collect(Collectors.toSet());
	}

}
