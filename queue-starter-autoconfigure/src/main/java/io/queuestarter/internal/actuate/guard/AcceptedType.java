package io.queuestarter.internal.actuate.guard;

import java.util.Objects;

import org.springframework.boot.actuate.endpoint.ApiVersion;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.Producible;
import org.springframework.util.InvalidMimeTypeException;
import org.springframework.util.MimeType;
import org.springframework.util.MimeTypeUtils;

/**
 * What the header {@code Accept} of a request asks for. If several constants match,
 * Spring Boot chooses the last.
 */
enum AcceptedType implements Producible<AcceptedType> {

	ANY, ACTUATOR_V2, JSON, ACTUATOR_V3;

	static AcceptedType of(InvocationContext context) {
		try {
			return Objects.requireNonNullElse(context.resolveArgument(AcceptedType.class), ANY);
		}
		catch (InvalidMimeTypeException ex) {
			// The web frameworks allow an empty element, but the actuator does not.
			return ANY;
		}
	}

	@Override
	public MimeType getProducedMimeType() {
		return switch (this) {
			case ANY, ACTUATOR_V3 -> ApiVersion.V3.getProducedMimeType();
			case ACTUATOR_V2 -> ApiVersion.V2.getProducedMimeType();
			case JSON -> MimeTypeUtils.APPLICATION_JSON;
		};
	}

	@Override
	public boolean isDefault() {
		return this == ANY;
	}

}
