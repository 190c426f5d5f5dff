package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;

import javax.net.ssl.SSLContext;

import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleKey;
import org.springframework.boot.ssl.SslManagerBundle;
import org.springframework.boot.ssl.SslStoreBundle;

import io.queuestarter.QueueException;

/**
 * Creates the {@code SSLContext} of an HTTP or gRPC client from an SSL bundle of Spring
 * Boot.
 */
final class Tls {

	private Tls() {
	}

	/**
	 * If the bundle names a key alias, the context gets a key store with only that key,
	 * because Spring Boot applies the alias to servers only.
	 */
	static SSLContext contextOf(SslBundle bundle) {
		String alias = bundle.getKey().getAlias();
		KeyStore all = bundle.getStores().getKeyStore();
		String keyPassword = bundle.getKey().getPassword();
		String password = (keyPassword != null) ? keyPassword : bundle.getStores().getKeyStorePassword();
		try {
			if (alias == null || all == null || all.size() < 2 || password == null) {
				return bundle.createSslContext();
			}
			KeyStore singleKeyStore = KeyStore.getInstance("PKCS12");
			singleKeyStore.load(null, null);
			singleKeyStore.setKeyEntry(alias, all.getKey(alias, password.toCharArray()), password.toCharArray(),
					all.getCertificateChain(alias));
			return SslManagerBundle
				.from(SslStoreBundle.of(singleKeyStore, password, bundle.getStores().getTrustStore()),
						SslBundleKey.NONE)
				.createSslContext(bundle.getProtocol());
		}
		catch (GeneralSecurityException | IOException ex) {
			throw new QueueException("Key '" + alias + "' of the SSL bundle cannot be read", ex);
		}
	}

}
