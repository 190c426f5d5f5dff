package io.queuestarter.test;

import java.util.Map;

import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/** Pass it to a {@link QueueSimulator}, to set properties for that simulator alone. */
record SimulatorProperties(Map<String, Object> properties) implements BeanFactoryPostProcessor {

	@Override
	public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
		beans.getBean(ConfigurableEnvironment.class)
			.getPropertySources()
			.addFirst(new MapPropertySource("simulator", this.properties));
	}

}
