package io.queuestarter.troubles;

import java.net.URI;
import java.util.Map;

import org.springframework.mail.SimpleMailMessage;
import org.springframework.mail.javamail.JavaMailSenderImpl;
import org.springframework.util.function.ThrowingConsumer;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/** Real clients for servers of a {@link Scene}. */
public final class Clients {

	private Clients() {
	}

	/** It looks up no credentials, region, profile, proxy or endpoint. */
	public static ThrowingConsumer<Integer> dynamoDb(Scene scene, URI server, boolean retries) {
		DynamoDbClient client = scene.closing(DynamoDbClient.builder()
			.endpointOverride(server)
			.endpointDiscoveryEnabled(false)
			.region(Region.US_EAST_1)
			.defaultsMode(DefaultsMode.LEGACY)
			.credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("test", "test")))
			.httpClientBuilder(UrlConnectionHttpClient.builder()
				.proxyConfiguration(
						(proxy) -> proxy.useSystemPropertyValues(false).useEnvironmentVariablesValues(false)))
			.overrideConfiguration((settings) -> {
				settings.defaultProfileFile(ProfileFile.aggregator().build());
				if (!retries) {
					settings.retryStrategy((strategy) -> strategy.maxAttempts(1));
				}
			})
			.build());
		return (number) -> client
			.putItem((put) -> put.tableName("orders").item(Map.of("id", AttributeValue.fromN(number.toString()))));
	}

	public static ThrowingConsumer<Integer> mail(int port) {
		JavaMailSenderImpl sender = new JavaMailSenderImpl();
		sender.setHost(Scene.HOST);
		sender.setPort(port);
		// Otherwise the client looks up the name of this host.
		sender.getJavaMailProperties()
			.putAll(Map.of("mail.smtp.localhost", "localhost", "mail.from", "shop@example.test"));
		return (number) -> {
			SimpleMailMessage message = new SimpleMailMessage();
			message.setTo("customer@example.test");
			message.setText("Receipt " + number);
			sender.send(message);
		};
	}

}
