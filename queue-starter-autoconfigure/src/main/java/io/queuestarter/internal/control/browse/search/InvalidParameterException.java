package io.queuestarter.internal.control.browse.search;

import java.util.List;

import io.queuestarter.QueueException;

/**
 * Thrown when a request parameter is unknown or has an invalid value. Nothing was
 * changed.
 */
public final class InvalidParameterException extends QueueException {

	private static final long serialVersionUID = 1L;

	private final String parameter;

	private final String value;

	private final List<String> allowed;

	public InvalidParameterException(String parameter, String value, List<String> allowed) {
		super("'" + parameter + "' is '" + value + "'; allowed: " + String.join(", ", allowed), null);
		this.parameter = parameter;
		this.value = value;
		this.allowed = List.copyOf(allowed);
	}

	InvalidParameterException(String parameter, String value, String... allowed) {
		this(parameter, value, List.of(allowed));
	}

	public String getParameter() {
		return this.parameter;
	}

	/** The invalid value. */
	public String getValue() {
		return this.value;
	}

	/** Allowed values or formats. */
	public List<String> getAllowed() {
		return this.allowed;
	}

}
