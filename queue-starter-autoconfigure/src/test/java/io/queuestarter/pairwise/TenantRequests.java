package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

import org.springframework.boot.actuate.audit.AuditEvent;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.command.QueueCommands;
import io.queuestarter.internal.actuate.command.TenantActions;
import io.queuestarter.internal.engine.queue.Queue;

/** Sends an operator's requests for one tenant to the first instance. */
final class TenantRequests {

	final List<AuditEvent> audited = new ArrayList<>();

	private final World world;

	TenantRequests(World world) {
		this.world = world;
	}

	CommandResult act(String action, String tenant) {
		return act(action, tenant, null);
	}

	CommandResult act(String action, String tenant, String duration) {
		return send((actions) -> actions.execute(queue(), action, tenant, null, request(duration)).getBody());
	}

	CommandResult execute(String action, KeyPlan plan) {
		return send((actions) -> actions.execute(queue(), action, null, plan.planId(), request(null)).getBody());
	}

	CommandResult rate(String tenant, String value) {
		return send((actions) -> actions.changeRate(queue(), "rate", tenant, value, request(null)));
	}

	private Queue queue() {
		return this.world.instances.getFirst().queue;
	}

	private static QueueCommands.Request request(String duration) {
		return new QueueCommands.Request(null, duration, "INC-7", "ann");
	}

	private CommandResult send(Function<TenantActions, CommandResult> request) {
		Instance receiver = this.world.instances.getFirst();
		QueueAudit audit = new QueueAudit((event) -> {
			this.audited.add(((AuditApplicationEvent) event).getAuditEvent());
			this.world.operator.noteTenantCommands(receiver);
		});
		this.world.instances.forEach((instance) -> instance.learnsUntil = this.world.millis() + Operator.LEARN_MILLIS);
		this.world.rules.disturbed(Operator.LEARN_MILLIS);
		return this.world.operator.request(receiver, () -> request.apply(new TenantActions(audit, receiver.reports)));
	}

}
