package io.queuestarter.internal.view.observe;

import java.util.function.ToDoubleFunction;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a Micrometer gauge or counter that reads its value on demand from a
 * subject, such as a queue or a lane.
 *
 * @param kind gauge or counter
 * @param unit {@code seconds}, {@code bytes}, or {@code null} for a plain number
 * @param value reads the value
 */
record Measure<T>(String name, Kind kind, @Nullable String unit, ToDoubleFunction<T> value) {

	void register(T subject, Tags tags, MeterRegistry registry) {
		switch (this.kind) {
			case GAUGE ->
				Gauge.builder(this.name, subject, this::valueOf).baseUnit(this.unit).tags(tags).register(registry);
			case COUNTER -> FunctionCounter.builder(this.name, subject, this::valueOf)
				.baseUnit(this.unit)
				.tags(tags)
				.register(registry);
		}
	}

	private double valueOf(@Nullable T subject) {
		return (subject != null) ? this.value.applyAsDouble(subject) : 0;
	}

	enum Kind {

		GAUGE, COUNTER

	}

}
