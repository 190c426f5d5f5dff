package io.queuestarter.testkit;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.springframework.boot.ApplicationContextFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.web.server.servlet.context.AnnotationConfigServletWebServerApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.AnnotationConfigUtils;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.type.classreading.MetadataReader;
import org.springframework.core.type.classreading.MetadataReaderFactory;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;

/**
 * Lets the applications of a JVM share what Spring has read about classes. Spring drops
 * that after each start, because it expects one application. The tests start hundreds.
 */
public final class SpringCaches {

	/** Spring Boot adds its own bean only if there is none of this name. */
	private static final String BEAN = "org.springframework.boot.autoconfigure.internalCachingMetadataReaderFactory";

	private static final ClassLoader LOADER = SpringCaches.class.getClassLoader();

	private static final MetadataReaderFactory CLASS_FILES = new ClassFiles();

	private SpringCaches() {
	}

	/** A runner whose contexts share the caches. */
	public static ApplicationContextRunner newRunner() {
		return new ApplicationContextRunner(SpringCaches::newPlainContext)
			.withInitializer((context) -> shareClassFiles((GenericApplicationContext) context));
	}

	/**
	 * A context that keeps the caches of annotations and types, where that is possible.
	 */
	static ConfigurableApplicationContext newContext(WebApplicationType type) {
		if (type == WebApplicationType.SERVLET && !SpringBootVersion.getVersion().startsWith("3.")) {
			return new WebContext();
		}
		return (type == WebApplicationType.NONE) ? newPlainContext() : ApplicationContextFactory.DEFAULT.create(type);
	}

	private static GenericApplicationContext newPlainContext() {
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
			context.getBeanDefinition(AnnotationConfigUtils.CONFIGURATION_ANNOTATION_PROCESSOR_BEAN_NAME)
				.getPropertyValues()
				.add("metadataReaderFactory", CLASS_FILES);
		}
	}

	/** Spring Boot 3 has its superclass in another package. */
	private static final class WebContext extends AnnotationConfigServletWebServerApplicationContext {

		@Override
		protected void resetCommonCaches() {
			if (getClassLoader() != LOADER) {
				super.resetCommonCaches();
			}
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
