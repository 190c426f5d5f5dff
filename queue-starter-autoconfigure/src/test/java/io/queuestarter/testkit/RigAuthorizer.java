package io.queuestarter.testkit;

import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/**
 * Kafka's authorizer. But for users of a managed service, WRITE on a topic does not allow
 * idempotent writes, as with IAM on Amazon MSK.
 */
public final class RigAuthorizer extends StandardAuthorizer {

	@Override
	public AuthorizationResult authorizeByResourceType(AuthorizableRequestContext context, AclOperation operation,
			ResourceType type) {
		return context.principal().getName().contains(RigService.MANAGED) ? AuthorizationResult.DENIED
				: super.authorizeByResourceType(context, operation, type);
	}

}
