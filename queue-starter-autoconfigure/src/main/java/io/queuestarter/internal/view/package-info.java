/**
 * What operators see: findings, meters, reports and the search.
 */
@NullMarked
package io.queuestarter.internal.view;

import org.jspecify.annotations.NullMarked;
