/**
 * The limits of a lane's gate that know about records: paused partitions, outages, busy
 * services, hanging calls and the slots of tenants.
 */
@NullMarked
package io.queuestarter.internal.engine.limit;

import org.jspecify.annotations.NullMarked;
