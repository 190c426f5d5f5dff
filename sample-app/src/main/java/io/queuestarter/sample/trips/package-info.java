/**
 * A queue without a database, which the demos put under load.
 */
@NullMarked
package io.queuestarter.sample.trips;

import org.jspecify.annotations.NullMarked;
