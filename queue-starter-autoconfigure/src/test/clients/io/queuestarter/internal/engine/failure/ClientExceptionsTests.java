package io.queuestarter.internal.engine.failure;

import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;

import co.elastic.clients.elasticsearch._types.ElasticsearchException;
import co.elastic.clients.elasticsearch._types.ErrorResponse;
import com.amazonaws.AmazonServiceException;
import com.google.api.client.http.GenericUrl;
import com.google.api.client.http.javanet.NetHttpTransport;
import com.google.api.gax.rpc.ApiExceptionFactory;
import com.google.api.gax.rpc.StatusCode;
import com.mongodb.MongoCommandException;
import com.mongodb.ServerAddress;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ShutdownSignalException;
import feign.Feign;
import feign.RequestLine;
import io.netty.handler.timeout.ReadTimeoutException;
import org.apache.pulsar.client.api.PulsarClientException;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.graphql.client.HttpSyncGraphQlClient;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.reactive.function.client.WebClientResponseException;
import org.springframework.ws.client.core.WebServiceTemplate;
import org.springframework.xml.transform.StringResult;
import org.springframework.xml.transform.StringSource;
import redis.clients.jedis.exceptions.JedisDataException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.TransactionCanceledException;

import io.queuestarter.internal.engine.failure.AttemptFailure.Kind;
import io.queuestarter.troubles.Clients;
import io.queuestarter.troubles.MailServer;
import io.queuestarter.troubles.Scene;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** What the exceptions of real client libraries mean. */
class ClientExceptionsTests {

	@ParameterizedTest
	@CsvSource({ "400, PERMANENT", "402, PERMANENT", "404, PERMANENT", "429, THROTTLED", "500, PASSING", "503, PASSING",
			"522, PASSING" })
	void httpStatus(int status, Trouble meaning) throws Exception {
		try (Scene scene = new Scene()) {
			URI server = scene.http((exchange) -> Scene.answer(exchange, status, "{}"));
			com.azure.core.http.HttpResponse ofAzure = mock();
			given(ofAzure.getStatusCode()).willReturn(status);

			// Google's client throws an IOException, which is always an outage.
			assertAll(meaning.or(Trouble.PASSING),
					catchThrowable(() -> new NetHttpTransport().createRequestFactory()
						.buildGetRequest(new GenericUrl(server))
						.execute()));

			assertAll(meaning,
					catchThrowable(() -> RestClient.create().get().uri(server).retrieve().toBodilessEntity()),
					catchThrowable(() -> WebClient.create().get().uri(server).retrieve().toBodilessEntity().block()),
					catchThrowable(
							() -> HttpSyncGraphQlClient.builder().url(server).build().document("{id}").executeSync()),
					catchThrowable(() -> new WebServiceTemplate().sendSourceAndReceiveToResult(server.toString(),
							new StringSource("<a/>"), new StringResult())),
					catchThrowable(() -> Feign.builder().target(Api.class, server.toString()).call()),
					catchThrowable(() -> Clients.dynamoDb(scene, server, false).accept(1)), ofAwsSdk1(status, "Other"),
					new com.azure.core.exception.HttpResponseException("", ofAzure),
					new com.stripe.exception.ApiException("", "", "", status, null),
					new retrofit2.HttpException(
							retrofit2.Response.error(status, okhttp3.ResponseBody.create("", null))),
					new jakarta.ws.rs.WebApplicationException(status), new ElasticsearchException("index",
							ErrorResponse.of((error) -> error.status(status).error((cause) -> cause.type("any")))));
		}
	}

	@ParameterizedTest
	@CsvSource({ "ProvisionedThroughputExceededException, None, THROTTLED", "RequestLimitExceeded, None, THROTTLED",
			"TransactionConflictException, None, PASSING", "ConditionalCheckFailedException, None, PERMANENT",
			"TransactionCanceledException, TransactionConflict, PASSING",
			"TransactionCanceledException, ThrottlingError, THROTTLED",
			"TransactionCanceledException, ConditionalCheckFailed, PERMANENT" })
	void awsErrorCode(String code, String reason, Trouble meaning) throws Exception {
		try (Scene scene = new Scene()) {
			URI server = scene.http((exchange) -> Scene.answer(exchange, 400, "{\"__type\":\"" + code + "\"}"));
			if (reason.equals("None")) {
				assertAll(meaning, catchThrowable(() -> Clients.dynamoDb(scene, server, false).accept(1)),
						ofAwsSdk1(400, code));
			}
			else {
				assertAll(meaning,
						TransactionCanceledException.builder()
							.statusCode(400)
							.cancellationReasons(CancellationReason.builder().code(reason).build())
							.build());
			}
		}
	}

	@ParameterizedTest
	@CsvSource({ "0, 250 OK, THROTTLED", "1, 421 Slow down, THROTTLED", "1, 450 Greylisted, PASSING",
			"1, 550 No such user, PERMANENT", "1, 503 Bad sequence, PERMANENT" })
	void smtpReply(int connections, String reply, Trouble meaning) throws Exception {
		try (Scene scene = new Scene()) {
			int port = new MailServer(new Semaphore(connections), reply).start(scene);

			assertAll(meaning, catchThrowable(() -> Clients.mail(port).accept(1)));
		}
	}

	@Test
	void throttling() {
		assertAll(Trouble.THROTTLED, ofGoogle(StatusCode.Code.RESOURCE_EXHAUSTED),
				new com.datastax.oss.driver.api.core.servererrors.OverloadedException(null),
				new com.couchbase.client.core.error.RateLimitedException(null),
				new jakarta.jms.ResourceAllocationException(""), new PulsarClientException.ProducerQueueIsFullError(""),
				new org.springframework.amqp.AmqpResourceNotAvailableException(""),
				new JedisDataException("ERR max number of clients reached"));
	}

	@Test
	void passingTrouble() {
		assertAll(Trouble.PASSING, ofGoogle(StatusCode.Code.UNAVAILABLE), ofGoogle(StatusCode.Code.ABORTED),
				ofMongo(112), ofAmqp(320), new com.mongodb.MongoTimeoutException(""),
				new com.datastax.oss.driver.api.core.NoNodeAvailableException(),
				new com.datastax.oss.driver.api.core.DriverTimeoutException(""),
				new com.couchbase.client.core.error.TemporaryFailureException(null),
				new org.neo4j.driver.exceptions.TransientException("Neo.TransientError.Transaction.DeadlockDetected",
						""),
				new org.neo4j.driver.exceptions.SessionExpiredException(""), new io.r2dbc.spi.R2dbcRollbackException(),
				new io.r2dbc.spi.R2dbcNonTransientResourceException("", "57P01"),
				new jakarta.persistence.OptimisticLockException(),
				new jakarta.jms.JMSException("", "", new ConnectException()),
				new org.springframework.amqp.AmqpTimeoutException(""), new io.rsocket.exceptions.RejectedException(""),
				new org.springframework.ldap.ServiceUnavailableException(
						new javax.naming.ServiceUnavailableException()),
				new io.lettuce.core.RedisCommandTimeoutException(),
				new JedisDataException("CLUSTERDOWN The cluster is down"),
				new com.stripe.exception.ApiConnectionException(""), ApiCallTimeoutException.create(1),
				new WebClientResponseException(200, "OK", null, null, null).initCause(ReadTimeoutException.INSTANCE));
	}

	@Test
	void permanentErrors() {
		assertAll(Trouble.PERMANENT, ofGoogle(StatusCode.Code.NOT_FOUND), ofMongo(11000), ofMongo(429), ofAmqp(404),
				ofAmqp(503), new com.amazonaws.SdkClientException("Unable to marshall"),
				new com.stripe.exception.CardException("", "", "card_declined", "", "try_again_later", "", 402, null),
				new com.couchbase.client.core.error.DocumentExistsException(null),
				new com.datastax.oss.driver.api.core.servererrors.InvalidQueryException(null, ""),
				new org.neo4j.driver.exceptions.ClientException(""),
				new io.r2dbc.spi.R2dbcDataIntegrityViolationException("", "23505"),
				new org.hibernate.TransientObjectException(""), new jakarta.jms.MessageFormatException(""),
				new io.rsocket.exceptions.ApplicationErrorException(""),
				new org.springframework.ldap.NameNotFoundException(""),
				new org.apache.cxf.binding.soap.SoapFault("Declined",
						org.apache.cxf.interceptor.Fault.FAULT_CODE_SERVER),
				new org.apache.cxf.interceptor.Fault(new IllegalArgumentException()),
				new JedisDataException("WRONGTYPE Operation against a key"),
				new jakarta.mail.internet.AddressException("Missing domain"));
	}

	private static void assertAll(Trouble meaning, Throwable... errors) {
		FailureClassifier classifier = new FailureClassifier(new ExceptionTypes(List.of(), List.of()));
		RecordHistory history = new RecordHistory(0, 0, Duration.ZERO, Duration.ZERO, false, false);
		assertThat(errors).allSatisfy((error) -> assertThat(classifier.classify(error, true, history))
			.returns(meaning.passes() ? Kind.OUTAGE : Kind.OTHER, AttemptFailure::kind)
			.returns(meaning == Trouble.THROTTLED, AttemptFailure::isThrottled));
	}

	private static Exception ofAwsSdk1(int status, String code) {
		AmazonServiceException error = new AmazonServiceException("");
		error.setStatusCode(status);
		error.setErrorCode(code);
		return error;
	}

	private static Exception ofGoogle(StatusCode.Code code) {
		StatusCode status = mock();
		given(status.getCode()).willReturn(code);
		return ApiExceptionFactory.createException(null, status, false);
	}

	private static Exception ofMongo(int code) {
		return new MongoCommandException(BsonDocument.parse("{code: " + code + "}"), new ServerAddress());
	}

	private static Exception ofAmqp(int code) {
		return new ShutdownSignalException(true, false, new AMQP.Connection.Close.Builder().replyCode(code).build(),
				null);
	}

	interface Api {

		@RequestLine("GET /")
		String call();

	}

}
