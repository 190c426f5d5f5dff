package io.queuestarter.internal.autoconfigure.registry;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.springframework.util.Assert;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.QueueRegistry;
import io.queuestarter.internal.autoconfigure.settings.WrongKeys;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;
import io.queuestarter.internal.spring.registry.MethodReferences;
import io.queuestarter.internal.spring.registry.RuntimeQueues;
import io.queuestarter.internal.spring.registry.TypedMethod;

/**
 * The {@link QueueRegistry}, which turns each call into a change of the queues.
 */
public final class CodeQueues implements QueueRegistry {

	private static final Runnable NOTHING = () -> {
	};

	private final RuntimeQueues queues;

	private final QueueDefinitions definitions;

	private final WrongKeys wrongKeys;

	/** By class of payloads, so that each call does not generate a class. */
	private final Map<Class<?>, TypedMethod> methods = new ConcurrentHashMap<>();

	public CodeQueues(RuntimeQueues queues, QueueDefinitions definitions, WrongKeys wrongKeys) {
		this.queues = queues;
		this.definitions = definitions;
		this.wrongKeys = wrongKeys;
	}

	@Override
	public Set<String> ids() {
		return Collections.unmodifiableSet(this.queues.recipes(CodeQueue.class).keySet());
	}

	@Override
	public <T> void put(String id, Class<T> type, Handler<? super T> handler, Consumer<Options> options) {
		Assert.notNull(handler, "'handler' must not be null");
		MethodReferences.requireSynchronous(id, handler);
		putWithContext(id, type, (payload, context) -> handler.handle(payload), options);
	}

	@Override
	public <T> void putWithContext(String id, Class<T> type, ContextHandler<? super T> handler,
			Consumer<Options> options) {
		Assert.hasText(id, "'id' must not be empty");
		Assert.notNull(type, "'type' must not be null");
		Assert.notNull(handler, "'handler' must not be null");
		MethodReferences.requireSynchronous(id, handler);
		this.wrongKeys.refuseAgain(Stream.concat(this.definitions.ids().stream(), Stream.of(id)).toList());
		TypedMethod method = this.methods.computeIfAbsent(type, TypedMethod::of);
		try {
			this.queues.change(CodeQueue.class, List.of(), List.of(CodeQueue.of(id, method, handler, options)),
					NOTHING);
		}
		catch (QueueException ex) {
			throw (ex.getCause() instanceof QueueConfigurationException mistake) ? mistake : ex;
		}
	}

	@Override
	public boolean remove(String id) {
		return this.queues.change(CodeQueue.class, List.of(id), List.of(), NOTHING);
	}

}
