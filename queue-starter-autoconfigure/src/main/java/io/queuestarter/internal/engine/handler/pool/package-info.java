/**
 * The permits with which handlers share the application's database connections.
 */
@NullMarked
package io.queuestarter.internal.engine.handler.pool;

import org.jspecify.annotations.NullMarked;
