package io.queuestarter.internal.spring.push;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleKey;
import org.springframework.boot.ssl.SslManagerBundle;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.util.function.ThrowingSupplier;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Self-signed keys in one PKCS12 file.
 *
 * @param file the file
 * @param store its content
 */
public record Keys(Path file, KeyStore store) {

	public static final String PASSWORD = "changeit";

	/** Each key is valid for localhost, and has its name as alias. */
	public static Keys create(Path folder, String... names) throws Exception {
		Path file = Files.createDirectories(folder).resolve("keys.p12");
		for (String name : names) {
			assertThat(new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
					"-J-XX:TieredStopAtLevel=1", "-genkeypair", "-keyalg", "EC", "-dname", "CN=" + name, "-ext",
					"SAN=dns:localhost", "-alias", name, "-storepass", PASSWORD, "-keystore", file.toString())
				.start()
				.waitFor()).isZero();
		}
		return new Keys(file, KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray()));
	}

	/** A server with one of the keys, which trusts all. */
	public SSLContext server() {
		return SslBundle.of(SslStoreBundle.of(this.store, PASSWORD, this.store), SslBundleKey.of(PASSWORD))
			.createSslContext();
	}

	SslContext grpcServer() throws SSLException {
		SslManagerBundle managers = SslBundle
			.of(SslStoreBundle.of(this.store, PASSWORD, this.store), SslBundleKey.of(PASSWORD))
			.getManagers();
		return GrpcSslContexts.configure(SslContextBuilder.forServer(managers.getKeyManagerFactory()), SslProvider.JDK)
			.trustManager(managers.getTrustManagerFactory())
			.clientAuth(ClientAuth.REQUIRE)
			.build();
	}

	/** Name in the client's certificate. */
	public static String clientOf(SSLSession session) {
		return ((ThrowingSupplier<String>) () -> session.getPeerPrincipal().getName()).get();
	}

}
