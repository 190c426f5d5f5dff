package io.queuestarter.internal.control.browse.search;

import java.util.Map;

import io.queuestarter.internal.base.context.ContextRules;

/** Filters for a queue without lanes or decoders. */
public final class LetterFilters {

	private LetterFilters() {
	}

	public static LetterFilter parse(Map<String, String> parameters) {
		return LetterFilter.parse(parameters, ContextRules.NONE, new ContentSearch(null, null));
	}

}
