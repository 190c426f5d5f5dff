/**
 * Protects the endpoints and the page with roles.
 */
@NullMarked
package io.queuestarter.internal.autoconfigure.security;

import org.jspecify.annotations.NullMarked;
