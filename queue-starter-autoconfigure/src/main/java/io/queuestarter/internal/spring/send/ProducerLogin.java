package io.queuestarter.internal.spring.send;

import java.util.concurrent.TimeUnit;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.ProducerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.LoginWatch;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.reflect.PrivateField;

/**
 * Lets a {@link ProducerCopies copy} of the application's producer factory follow its
 * credentials. It is cheap enough to be asked before each send. <em>Thread-safe.</em>
 */
public final class ProducerLogin {

	private static final Logger LOGGER = LoggerFactory.getLogger(ProducerLogin.class);

	private final LoginWatch watch;

	private final TimeSource time;

	/**
	 * Time between two reads of the factory. It is zero unless a read runs code of the
	 * application, which may ask another service.
	 */
	private final long intervalNanos;

	private final LogLimit warnings;

	/** Volatile; a race causes only another read. */
	private volatile long readNanos;

	public ProducerLogin(ProducerFactory<?, ?> application, ProducerFactory<?, ?> copy, TimeSource time) {
		this.watch = new LoginWatch(copy.getConfigurationProperties(), application::getConfigurationProperties);
		this.time = time;
		boolean isStandard = PrivateField.targetOf(application).getClass() == DefaultKafkaProducerFactory.class
				&& PrivateField.SERVERS_SUPPLIER.of(application) == null;
		this.intervalNanos = isStandard ? 0 : TimeUnit.SECONDS.toNanos(1);
		this.warnings = new LogLimit(time::nanoTime);
		this.readNanos = time.nanoTime();
	}

	/** Returns {@code true} once for each change of the credentials. */
	public boolean hasChanged() {
		if (this.intervalNanos > 0) {
			if (this.time.nanoTime() - this.readNanos < this.intervalNanos) {
				return false;
			}
			this.readNanos = this.time.nanoTime();
		}
		try {
			return this.watch.hasChanged();
		}
		catch (RuntimeException ex) {
			this.warnings.warn(LOGGER,
					"The properties of the ProducerFactory could not be read; sends keep their credentials: {}",
					ex.toString());
			return false;
		}
	}

	/** Gives the credentials to a copy, for its next producer. */
	public void applyTo(ProducerFactory<?, ?> copy) {
		this.watch.applyTo(copy);
	}

}
