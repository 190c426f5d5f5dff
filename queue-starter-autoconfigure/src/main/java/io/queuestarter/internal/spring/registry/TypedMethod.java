package io.queuestarter.internal.spring.registry;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

import org.springframework.asm.ClassWriter;
import org.springframework.asm.Opcodes;
import org.springframework.asm.Type;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueRegistry;

/**
 * Gives a handler from code a real method whose parameter has the class of its payloads,
 * such as {@code void put(Trip, QueueContext)}. A queue reads everything about conversion
 * from that signature, which a lambda does not have. The method's interface is generated,
 * and named so that messages speak of {@code QueueRegistry.put}. <em>Immutable.</em>
 *
 * @param method the only method of the generated interface
 */
public record TypedMethod(Method method) {

	private static final String NAME = TypedMethod.class.getPackageName() + ".generated.QueueRegistry";

	/** Generates the method for a class of payloads. */
	public static TypedMethod of(Class<?> payload) {
		ClassWriter writer = new ClassWriter(0);
		writer.visit(Opcodes.V17, Opcodes.ACC_PUBLIC | Opcodes.ACC_ABSTRACT | Opcodes.ACC_INTERFACE,
				NAME.replace('.', '/'), null, Type.getInternalName(Object.class), null);
		writer
			.visitMethod(Opcodes.ACC_PUBLIC | Opcodes.ACC_ABSTRACT, "put",
					Type.getMethodDescriptor(Type.VOID_TYPE, Type.getType(payload), Type.getType(QueueContext.class)),
					null, new String[] { Type.getInternalName(Throwable.class) })
			.visitEnd();
		writer.visitEnd();
		return new TypedMethod(new Loader(payload).define(writer.toByteArray()).getMethods()[0]);
	}

	/** Creates an object whose method calls the handler. */
	@SuppressWarnings("unchecked")
	public <T> Object implementWith(QueueRegistry.ContextHandler<T> handler) {
		Class<?> type = this.method.getDeclaringClass();
		return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, (proxy, called, arguments) -> {
			if (called.getDeclaringClass() == Object.class) {
				return called.getName().equals("equals") ? (Object) (proxy == arguments[0]) : called.invoke(handler);
			}
			handler.handle((T) arguments[0], (QueueContext) arguments[1]);
			return null;
		});
	}

	/** Also knows the class of the payloads, which may come from another loader. */
	private static final class Loader extends ClassLoader {

		private final Class<?> payload;

		Loader(Class<?> payload) {
			super(QueueContext.class.getClassLoader());
			this.payload = payload.isArray() ? payload.getComponentType() : payload;
		}

		@Override
		protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
			return name.equals(this.payload.getName()) ? this.payload : super.loadClass(name, resolve);
		}

		Class<?> define(byte[] bytes) {
			return defineClass(NAME, bytes, 0, bytes.length);
		}

	}

}
