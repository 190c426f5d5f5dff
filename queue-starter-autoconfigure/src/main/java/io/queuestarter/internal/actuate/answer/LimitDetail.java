package io.queuestarter.internal.actuate.answer;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A limit that operators can change.
 *
 * @param setting its name in requests
 * @param lane the lane that it applies to; empty for the queue
 * @param configured its configured value, or {@code null} for no limit
 * @param value its value now, or {@code null} for no limit
 * @param change the command that has set it for this queue or lane, or {@code null}
 */
public record LimitDetail(String setting, String lane, @Nullable String configured, @Nullable String value,
		@Nullable Command change) {

	static List<LimitDetail> of(Queue queue) {
		List<LimitDetail> all = new ArrayList<>();
		for (LiveSetting setting : LiveSetting.of(queue.settings())) {
			Command change = change(queue, setting.target(""));
			String configured = setting.of(queue.configuredLimits());
			all.add(new LimitDetail(setting.id(), "", configured, (change != null) ? change.value() : configured,
					change));
		}
		for (LaneEngine lane : queue.servedLanes().isEmpty() ? List.<LaneEngine>of() : queue.engines()) {
			Stream.of(LiveSetting.values())
				.filter(LiveSetting::isForLanes)
				.forEach((setting) -> all
					.add(new LimitDetail(setting.id(), lane.lane(), setting.of(lane.configuredLimits()),
							setting.of(lane.limits()), change(queue, setting.target(lane.lane())))));
		}
		return all;
	}

	private static @Nullable Command change(Queue queue, String target) {
		return QueueControl.of(queue)
			.commands()
			.limits()
			.stream()
			.filter((command) -> command.target().equals(target))
			.findAny()
			.orElse(null);
	}

}
