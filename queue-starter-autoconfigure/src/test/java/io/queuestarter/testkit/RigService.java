package io.queuestarter.testkit;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A service on a {@link CompanyRig}. Its user, its consumer group and its source topic
 * have one name. Its queue is that of {@link Charges}.
 *
 * @param rig the brokers
 * @param name name of user, group and topic
 */
public record RigService(CompanyRig rig, String name) {

	/** Number of partitions of the source topic. */
	public static final int PARTITIONS = 2;

	static final String MANAGED = "managed";

	private static final AtomicInteger NUMBER = new AtomicInteger();

	/** Creates the topic, and a user without permissions. */
	public static RigService on(CompanyRig rig) {
		return on(rig, Map.of());
	}

	/** Creates the topic with the given settings, and a user without permissions. */
	public static RigService on(CompanyRig rig, Map<String, String> config) {
		return named("service", rig, config);
	}

	/**
	 * Creates a topic and a user that are subject to the limits of {@link RigPolicy} and
	 * {@link RigAuthorizer}.
	 */
	public static RigService managed(CompanyRig rig, Map<String, String> config) {
		return named(MANAGED, rig, config);
	}

	/**
	 * Creates a topic and a user whose name begins with a word that {@link RigPolicy}
	 * knows.
	 */
	public static RigService named(String prefix, CompanyRig rig, Map<String, String> config) {
		RigService service = new RigService(rig, prefix + NUMBER.incrementAndGet() + "x");
		service.login(service.name, "secret");
		rig.createTopic(service.name, PARTITIONS, rig.brokers().size(), config);
		return service;
	}

	/** Awaits as long as several JVMs on a busy machine may need. */
	public static ConditionFactory patiently() {
		return Awaitility.await().atMost(Duration.ofMinutes(Effort.of(2, 10))).pollInterval(Duration.ofMillis(200));
	}

	/** Beside other tests on two slow cores, the start of a JVM can take two minutes. */
	public static ConditionFactory duringStartup() {
		return patiently().atMost(Duration.ofMinutes(10));
	}

	/** Creates a user or changes its password. Returns its {@code sasl.jaas.config}. */
	public String login(String user, String password) {
		this.rig.ask((admin) -> admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(user,
				new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), password)))
			.all());
		return jaas(user, password);
	}

	private static String jaas(String user, String password) {
		return "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"" + user + "\" password=\""
				+ password + "\";";
	}

	/** Grants the permissions of the guide. */
	public RigService grantAll() {
		return grant((resource, operation) -> true);
	}

	/** Grants some of the permissions of the guide. */
	public RigService grant(BiPredicate<String, AclOperation> which) {
		return grant(this.name, which);
	}

	/** Grants some of the permissions of the guide to the given user. */
	public RigService grant(String user, BiPredicate<String, AclOperation> which) {
		List<AclBinding> bindings = bindings(user, which);
		this.rig.ask((admin) -> admin.createAcls(bindings).all());
		patiently().until(() -> granted().containsAll(bindings));
		return this;
	}

	/** Revokes permissions. */
	public void revoke(BiPredicate<String, AclOperation> which) {
		List<AclBinding> bindings = bindings(this.name, which);
		this.rig.ask((admin) -> admin.deleteAcls(bindings.stream().map(AclBinding::toFilter).toList()).all());
		patiently().until(() -> Collections.disjoint(granted(), bindings));
	}

	private Collection<AclBinding> granted() {
		return this.rig.ask((admin) -> admin.describeAcls(AclBindingFilter.ANY).values());
	}

	private List<AclBinding> bindings(String user, BiPredicate<String, AclOperation> which) {
		return GuidePermissions.of(user, Charges.ID, this.name, this.name)
			.stream()
			.filter((binding) -> which.test(binding.pattern().name(), binding.entry().operation()))
			.toList();
	}

	/** An instance with default settings, and TLS by an SSL bundle. */
	public QueueApp.Builder app() {
		return app(Charges.class);
	}

	/** An instance with the given handler, default settings, and TLS by an SSL bundle. */
	public QueueApp.Builder app(Class<?> handler) {
		QueueApp.Builder app = QueueApp.of(handler);
		properties().forEach(app::with);
		return app;
	}

	/** What an instance needs to reach the rig. */
	public Map<String, String> properties() {
		return Map.of("topic", this.name, "spring.kafka.bootstrap-servers", this.rig.bootstrap(),
				"spring.kafka.consumer.fetch-max-wait", "500ms", "spring.kafka.security.protocol", "SASL_SSL",
				"spring.kafka.ssl.bundle", "kafka", "spring.ssl.bundle.jks.kafka.truststore.location",
				this.rig.keyStore().toUri().toString(), "spring.ssl.bundle.jks.kafka.truststore.password",
				CompanyRig.STORE_PASSWORD, "spring.kafka.properties.sasl.mechanism", "SCRAM-SHA-256",
				"spring.kafka.properties.sasl.jaas.config", jaas(this.name, "secret"));
	}

	/** Sends the values {@code prefix0}, {@code prefix1} and so on. */
	public void send(String prefix, int count) {
		send(prefix, count, UnaryOperator.identity());
	}

	/** Sends numbered values, and applies a change to each record before it is sent. */
	public void send(String prefix, int count, UnaryOperator<ProducerRecord<String, String>> change) {
		Map<String, Object> properties = new HashMap<>(this.rig.administrator());
		properties.put("max.request.size", 16 << 20);
		try (KafkaProducer<String, String> producer = new KafkaProducer<>(properties, new StringSerializer(),
				new StringSerializer())) {
			IntStream.range(0, count)
				.mapToObj((number) -> producer
					.send(change.apply(new ProducerRecord<>(this.name, number % PARTITIONS, null, prefix + number))))
				.toList()
				.forEach((sent) -> assertThat(sent).succeedsWithin(Duration.ofMinutes(2)));
		}
	}

	/** Waits until the group has committed this many records of the source topic. */
	public void awaitCommitted(long count) {
		patiently().untilAsserted(() -> assertThat(this.rig.commits(this.name)
			.entrySet()
			.stream()
			.filter((commit) -> commit.getKey().topic().equals(this.name))
			.mapToLong((commit) -> commit.getValue().offset())
			.sum()).as("committed").isEqualTo(count));
	}

	/** Name of the dead-letter topic. */
	public String deadLetters() {
		return this.name + "-dlq";
	}

	/** Name of the side topic. */
	public String side() {
		return this.name + "-" + Charges.ID + "-retry";
	}

	/** Name of the schedule topic. */
	public String scheduled() {
		return side() + "-scheduled";
	}

}
