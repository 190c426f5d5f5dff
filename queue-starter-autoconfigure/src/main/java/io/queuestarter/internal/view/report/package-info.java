/**
 * Reports that the instances of a consumer group exchange through a topic, so that any
 * instance can show the state of all.
 */
@NullMarked
package io.queuestarter.internal.view.report;

import org.jspecify.annotations.NullMarked;
