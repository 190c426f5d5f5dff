package io.queuestarter.testkit;

import java.nio.ByteBuffer;
import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import javax.security.auth.callback.CallbackHandler;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;

import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Lets the Kafka clients of this JVM remember each salted password. They would hash it
 * 4,096 times for each connection. The broker still checks each login.
 */
@SuppressWarnings("serial")
public final class SaltedPasswords extends Provider {

	private static final ScramMechanism MECHANISM = ScramMechanism.SCRAM_SHA_256;

	private static final Map<List<Object>, byte[]> KNOWN = new ConcurrentHashMap<>();

	private SaltedPasswords() {
		super("SaltedPasswords", "1", "Kafka's SCRAM client with a cache");
		put("SaslClientFactory." + MECHANISM.mechanismName(), Clients.class.getName());
	}

	/** Goes before Kafka's own provider. Further calls do nothing. */
	static void remember() {
		Security.insertProviderAt(new SaltedPasswords(), 1);
	}

	/** Public, because the JDK creates it. */
	public static final class Clients extends ScramSaslClient.ScramSaslClientFactory {

		@Override
		public SaslClient createSaslClient(String[] mechanisms, String user, String protocol, String server,
				Map<String, ?> properties, CallbackHandler callbacks) throws SaslException {
			SaslClient client = super.createSaslClient(mechanisms, user, protocol, server, properties, callbacks);
			ReflectionTestUtils.setField(client, "formatter", ThrowingSupplier.of(CachingFormatter::new).get());
			return client;
		}

	}

	private static final class CachingFormatter extends ScramFormatter {

		CachingFormatter() throws NoSuchAlgorithmException {
			super(MECHANISM);
		}

		@Override
		public byte[] hi(byte[] password, byte[] salt, int iterations) throws InvalidKeyException {
			List<Object> key = List.of(ByteBuffer.wrap(password.clone()), ByteBuffer.wrap(salt.clone()), iterations);
			if (!KNOWN.containsKey(key)) {
				KNOWN.put(key, super.hi(password, salt, iterations));
			}
			return KNOWN.get(key).clone();
		}

	}

}
