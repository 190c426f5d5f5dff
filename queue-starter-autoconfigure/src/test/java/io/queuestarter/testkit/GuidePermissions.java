package io.queuestarter.testkit;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.assertj.core.api.Assertions;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The table of permissions in the guide, so that tests grant what readers would.
 */
final class GuidePermissions {

	private static final Path GUIDE = Path.of("../src/docs/start/production.md");

	private static final Pattern ROW = Pattern.compile("(?m)^\\| (topic|group) `([^`]+)` \\|([^|]+)\\|");

	private GuidePermissions() {
	}

	/** Permissions of a user whose queue has this id, group and source topic. */
	static List<AclBinding> of(String user, String id, String group, String topic) {
		List<AclBinding> bindings = new ArrayList<>();
		Matcher row = ROW.matcher(Assertions.contentOf(GUIDE.toFile(), StandardCharsets.UTF_8));
		while (row.find()) {
			String name = row.group(2).replace("{topic}", topic).replace("{id}", id).replace("{group}", group);
			for (String operation : row.group(3).replaceAll("[` ]", "").split(",")) {
				bindings.add(new AclBinding(
						new ResourcePattern(ResourceType.fromString(row.group(1)), name, PatternType.LITERAL),
						new AccessControlEntry("User:" + user, "*", AclOperation.valueOf(operation),
								AclPermissionType.ALLOW)));
			}
		}
		assertThat(bindings).as("permissions in %s", GUIDE).isNotEmpty();
		return bindings;
	}

}
