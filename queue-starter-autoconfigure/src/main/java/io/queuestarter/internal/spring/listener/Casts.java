package io.queuestarter.internal.spring.listener;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.asm.Type;
import org.springframework.util.ClassUtils;

/**
 * Searches the bytecode of a method for a header that is cast to a type: the name of the
 * header, and a cast, {@code instanceof} or class literal. It follows lambdas and calls
 * within the method's class. <em>Not thread-safe.</em>
 */
final class Casts extends ClassVisitor {

	private static final Logger LOGGER = LoggerFactory.getLogger(Casts.class);

	/** The methods, types and constants that each method of the class refers to. */
	private final Map<String, Set<String>> references = new HashMap<>();

	private final String className;

	private Casts(Class<?> type) {
		super(SpringAsmInfo.ASM_VERSION);
		this.className = Type.getInternalName(type);
	}

	/** Whether a cast was found; {@code false} also if the class file cannot be read. */
	static boolean occurIn(Method method, String header, Class<?> target) {
		Class<?> type = method.getDeclaringClass();
		Casts casts = new Casts(type);
		try (InputStream code = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
			new ClassReader(code).accept(casts, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
		}
		catch (IOException | RuntimeException ex) {
			LOGGER.debug("The bytecode of {} cannot be read", type, ex);
		}
		Set<String> reached = new HashSet<>();
		casts.follow(keyOf(casts.className, method.getName(), Type.getMethodDescriptor(method)), reached);
		return reached.contains(header) && reached.contains(Type.getInternalName(target));
	}

	private void follow(String reference, Set<String> reached) {
		if (reached.add(reference)) {
			this.references.getOrDefault(reference, Set.of()).forEach((next) -> follow(next, reached));
		}
	}

	private static String keyOf(String owner, String name, String descriptor) {
		return owner + "." + name + descriptor;
	}

	@Override
	public MethodVisitor visitMethod(int access, String name, String descriptor, @Nullable String signature,
			String @Nullable [] exceptions) {
		References visitor = new References();
		this.references.put(keyOf(this.className, name, descriptor), visitor.found);
		return visitor;
	}

	private static final class References extends MethodVisitor {

		private final Set<String> found = new HashSet<>();

		References() {
			super(SpringAsmInfo.ASM_VERSION);
		}

		@Override
		public void visitTypeInsn(int opcode, String type) {
			this.found.add(type);
		}

		@Override
		public void visitLdcInsn(Object value) {
			this.found.add((value instanceof Type type) ? type.getInternalName() : value.toString());
		}

		@Override
		public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
			this.found.add(keyOf(owner, name, descriptor));
		}

		@Override
		public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
			for (Object argument : arguments) {
				if (argument instanceof Handle lambda) {
					this.found.add(keyOf(lambda.getOwner(), lambda.getName(), lambda.getDesc()));
				}
			}
		}

	}

}
