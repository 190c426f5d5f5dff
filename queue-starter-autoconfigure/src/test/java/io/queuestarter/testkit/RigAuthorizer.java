package io.queuestarter.testkit;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/**
 * Kafka's authorizer. But for users of a managed service, WRITE on a topic does not allow
 * idempotent writes, as with IAM on Amazon MSK.
 */
public final class RigAuthorizer extends StandardAuthorizer {

	private static final Map<String, Collection<String>> DENIALS = new ConcurrentHashMap<>();

	/** The denied requests of a user that a broker would log. */
	static List<String> denials(String user) {
		return List.copyOf(DENIALS.getOrDefault(user, List.of()));
	}

	@Override
	public List<AuthorizationResult> authorize(AuthorizableRequestContext context, List<Action> actions) {
		List<AuthorizationResult> results = super.authorize(context, actions);
		for (int index = 0; index < actions.size(); index++) {
			if (results.get(index) == AuthorizationResult.DENIED && actions.get(index).logIfDenied()) {
				DENIALS.computeIfAbsent(context.principal().getName(), (user) -> new ConcurrentLinkedQueue<>())
					.add(actions.get(index).toString());
			}
		}
		return results;
	}

	@Override
	public AuthorizationResult authorizeByResourceType(AuthorizableRequestContext context, AclOperation operation,
			ResourceType type) {
		return context.principal().getName().contains(RigService.MANAGED) ? AuthorizationResult.DENIED
				: super.authorizeByResourceType(context, operation, type);
	}

}
