/**
 * What all other parts use: cluster, threads, logs and findings.
 */
@NullMarked
package io.queuestarter.internal.base;

import org.jspecify.annotations.NullMarked;
