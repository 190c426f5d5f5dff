package io.queuestarter.internal.view.report.status;

import java.util.List;

/**
 * What one instance reports on its tenants. It lists only the worst, so that the report
 * stays small. To learn of another tenant, an instance puts its id into {@code wanted},
 * and the others add it to their lists.
 *
 * @param isReported always {@code true}; without it, release 8 takes the list for
 * incomplete
 * @param listed the worst tenants and the answered ones
 * @param unlisted number of its other tenants
 * @param unlistedRecords the backlog of those
 * @param isTroubleCut whether some of those are in trouble
 * @param unread number of its unfinished records whose tenant it does not know
 * @param wanted ids of the tenants that operators look for on this instance
 * @param answered the wanted ids of all instances, and those with a pause or rate of an
 * operator; if such a tenant is not listed, this instance has none of its records
 */
public record Tenants(boolean isReported, List<TenantStatus> listed, int unlisted, long unlistedRecords,
		boolean isTroubleCut, long unread, List<String> wanted, List<String> answered) {

	/** Whether the list has all that the instance knows of a tenant. */
	public boolean covers(String id) {
		return this.unlisted == 0 || this.answered.contains(id)
				|| this.listed.stream().anyMatch((tenant) -> tenant.id().equals(id));
	}

}
