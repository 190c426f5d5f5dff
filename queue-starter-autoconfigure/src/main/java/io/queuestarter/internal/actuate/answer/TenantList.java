package io.queuestarter.internal.actuate.answer;

import java.util.List;

import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.actuate.content.TenantNames;
import io.queuestarter.internal.view.report.verdict.GroupTenants;

/**
 * The tenants of a queue, on all instances.
 *
 * @param tenants the worst first; a tenant appears once for each lane
 * @param truncated whether there are further tenants, which can be found by name
 * @param unread number of unfinished records whose tenant is not known yet
 * @param complete whether the tenants of all partitions are reported
 */
public record TenantList(List<TenantDetail> tenants, boolean truncated, long unread, boolean complete) {

	private static final int MAX_TENANTS = 100;

	public static TenantList worst(GroupContents contents, TenantNames names) {
		GroupTenants all = GroupTenants.of(contents.group(), contents.queue());
		return new TenantList(
				all.worstFirst()
					.stream()
					.limit(MAX_TENANTS)
					.map((tenant) -> TenantDetail.of(tenant, names.find(tenant, contents), all, contents))
					.toList(),
				all.hasUnlisted() || all.worstFirst().size() > MAX_TENANTS, all.unread(), all.isComplete());
	}

	/**
	 * One tenant, even if it has no records.
	 * @param name as a header's value is read, so without spaces and quotes around it
	 */
	public static TenantList named(String name, GroupContents contents) {
		GroupTenants all = GroupTenants.of(contents.group(), contents.queue());
		return new TenantList(all.find(contents.queue(), name)
			.stream()
			.map((tenant) -> TenantDetail.of(tenant, name, all, contents))
			.toList(), false, all.unread(), all.isComplete());
	}

}
