package io.queuestarter.testkit;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.type.classreading.MetadataReader;
import org.springframework.core.type.classreading.MetadataReaderFactory;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;

/**
 * Lets the applications of a JVM share what Spring has read about classes. Spring drops
 * that after each start, because it expects one application. The tests start hundreds.
 */
final class SpringCaches {

	/** Spring Boot adds its own bean only if there is none of this name. */
	private static final String BEAN = "org.springframework.boot.autoconfigure.internalCachingMetadataReaderFactory";

	private static final ClassLoader LOADER = SpringCaches.class.getClassLoader();

	private static final MetadataReaderFactory CLASS_FILES = new ClassFiles();

	private SpringCaches() {
	}

	/** A context without a web server that keeps the caches of annotations and types. */
	static GenericApplicationContext newContext() {
		return new AnnotationConfigApplicationContext() {

			@Override
			protected void resetCommonCaches() {
				if (getClassLoader() != LOADER) {
					super.resetCommonCaches();
				}
			}

		};
	}

	/**
	 * A context with a class loader of its own may see other classes, so it shares none.
	 */
	static void shareClassFiles(GenericApplicationContext context) {
		if (context.getClassLoader() == LOADER) {
			context.registerBean(BEAN, MetadataReaderFactory.class, () -> CLASS_FILES);
		}
	}

	/** Spring would clear its own caching factory. */
	private static final class ClassFiles extends SimpleMetadataReaderFactory {

		private final Map<String, MetadataReader> byName = new ConcurrentHashMap<>();

		ClassFiles() {
			super(LOADER);
		}

		@Override
		public MetadataReader getMetadataReader(String className) throws IOException {
			if (!this.byName.containsKey(className)) {
				this.byName.put(className, super.getMetadataReader(className));
			}
			return this.byName.get(className);
		}

	}

}
