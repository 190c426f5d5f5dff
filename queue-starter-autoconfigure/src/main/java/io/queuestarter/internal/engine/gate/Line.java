package io.queuestarter.internal.engine.gate;

import org.jspecify.annotations.Nullable;

/**
 * Waiting records that get the same answer from the {@link Gate}. If that is no start,
 * their line is <em>closed</em>.
 *
 * @param scope their narrowest scope
 * @param kind what sets them apart from the other records of that scope, or {@code null};
 * see {@link Limit.Sorting#kindOf}
 */
public record Line(Scope scope, @Nullable Object kind) {
}
