package io.queuestarter.internal.engine.pace;

import org.jspecify.annotations.Nullable;

/**
 * What operators have set for one tenant, in all lanes of a queue.
 *
 * @param isPaused whether none of its records may start
 * @param rate its records per second in the whole group, where zero holds them; or
 * {@code null} if the application's rate applies
 */
public record TenantDirective(boolean isPaused, @Nullable Double rate) {

}
