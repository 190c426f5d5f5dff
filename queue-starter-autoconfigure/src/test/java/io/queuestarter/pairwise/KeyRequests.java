package io.queuestarter.pairwise;

import java.util.List;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.actuate.answer.KeyList;
import io.queuestarter.internal.actuate.answer.KeyPlan;
import io.queuestarter.internal.actuate.command.KeyActions;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.command.QueueCommands;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.control.browse.scan.RecordLookup;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.engine.consumer.snapshot.KeyQuestion;
import io.queuestarter.internal.view.report.verdict.Group;

/** Sends an operator's requests for keys to any instance. */
record KeyRequests(World world) {

	CommandResult plan(Instance receiver, String action, String target) {
		return act(receiver, action, target, null);
	}

	CommandResult execute(Instance receiver, String action, KeyPlan plan) {
		return act(receiver, action, null, plan.planId());
	}

	CommandResult act(Instance receiver, String action, String target, String planId) {
		KeyActions actions = new KeyActions(new QueueAudit((event) -> {
		}), receiver.reports, receiver.browser);
		return this.world.operator.request(receiver,
				() -> actions
					.execute(receiver.queue, action, planId, new QueueCommands.Request(target, null, "INC-7", "ann"),
							view(receiver, true))
					.getBody());
	}

	KeyList list(Instance receiver) {
		return KeyList.of(receiver.queue, contents(receiver, receiver.reports.of(receiver.queue), true));
	}

	KeyList ask(Instance receiver, KeyQuestion question) {
		Group group = this.world.operator.request(receiver, () -> receiver.reports.withKeys(receiver.queue, question));
		return KeyList.answering(question, contents(receiver, group, true));
	}

	static GroupContents contents(Instance receiver, Group group, boolean isShown) {
		RecordLookup lookup = receiver.browser.records();
		return new GroupContents(receiver.queue, group, view(receiver, isShown), lookup, lookup.deadline());
	}

	private static ContentView view(Instance receiver, boolean isShown) {
		return new ContentView(receiver.queue.id(), isShown, List.of(), 200, new ContentReader(receiver.queue));
	}

}
