package io.queuestarter.internal.base.context;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Whatever does not stand for exactly one name is unknown.
 */
class HeaderValueMapperTests {

	private final HeaderValueMapper names = new HeaderValueMapper("tenancy",
			Map.of("prod", new HeaderValueMapper.Values(List.of(), null), "test",
					new HeaderValueMapper.Values(List.of("load-test"), Pattern.compile("ci-.*")), "nightly",
					new HeaderValueMapper.Values(List.of(), Pattern.compile(".*-night"))),
			ContextRules.UNKNOWN_LANE);

	@ParameterizedTest
	@CsvSource({ "prod, prod", "load-test, test", "ci-7, test", "a-night, nightly", "test, unknown", "Prod, prod",
			"xci-7, unknown", "ci-7-night, unknown", "'', unknown", "' prod', prod", "'prod ', prod", "\"PROD\", prod",
			"LOAD_TEST, test", "CI-7, test", "\"ci-7\", test", "pro d, unknown" })
	void valueStandsForOneNameOrNone(String value, String name) {
		assertThat(nameIn(value(value))).isEqualTo(name);
	}

	@ParameterizedTest
	@CsvSource({ "prod, lower", "PROD, upper", "\"PROD\", upper", "'prod ', lower", "Prod, unknown" })
	void caseCountsIfTwoLanesDifferOnlyInThat(String value, String name) {
		HeaderValueMapper twins = new HeaderValueMapper("tenancy",
				Map.of("lower", new HeaderValueMapper.Values(List.of("prod"), null), "upper",
						new HeaderValueMapper.Values(List.of("PROD"), null)),
				ContextRules.UNKNOWN_LANE);

		assertThat(twins.nameIn(new RecordHeaders().add(value(value)))).isEqualTo(name);
	}

	@Test
	void nameOfTheHeaderMayHaveAnotherCaseUnlessTheExactOneIsThere() {
		Header gateway = new RecordHeader("Tenancy", Broker.bytes("load-test"));

		assertThat(nameIn(gateway)).isEqualTo("test");
		assertThat(nameIn(value((byte[]) null), gateway)).isEqualTo("test");
		assertThat(nameIn(value("prod"), gateway)).isEqualTo("prod");
		assertThat(nameIn(new RecordHeader("TENANCY", Broker.bytes("prod")), gateway)).isEqualTo("unknown");
	}

	@Test
	void bytesThatAreNoTextMatchNoPattern() {
		assertThat(nameIn(value(new byte[] { 'c', 'i', '-', (byte) 0xff }))).isEqualTo("unknown");
		assertThat(nameIn(value(new byte[] { (byte) 0xff, (byte) 0xfe, 0 }))).isEqualTo("unknown");
	}

	@Test
	void valueThatAPatternCannotBeAppliedToIsUnknown() {
		HeaderValueMapper alternatives = new HeaderValueMapper("tenancy",
				Map.of("prod", new HeaderValueMapper.Values(List.of(), Pattern.compile("a.*")), "test",
						new HeaderValueMapper.Values(List.of(), Pattern.compile("(a|b)*c"))),
				ContextRules.UNKNOWN_LANE);

		assertThat(alternatives.nameIn(new RecordHeaders().add(value("a".repeat(1_000_000))))).isEqualTo("unknown");
	}

	@Test
	void longValueIsNotComparedWithPatterns() {
		HeaderValueMapper slow = new HeaderValueMapper("tenancy",
				Map.of("test", new HeaderValueMapper.Values(List.of(), Pattern.compile(".*a.*b.*c.*d"))),
				ContextRules.UNKNOWN_LANE);

		assertThat(slow.nameIn(new RecordHeaders().add(value("abc".repeat(150_000))))).isEqualTo("unknown");
	}

	@Test
	void nameTakenFromAHeaderIsShortAndPrintable() {
		HeaderValueMapper zones = new HeaderValueMapper("zone", Map.of(), null);

		assertThat(zones.nameIn(new RecordHeaders().add(new RecordHeader("zone", Broker.bytes("east\nERROR forged")))))
			.isEqualTo("east?ERROR forged");
		assertThat(zones.nameIn(new RecordHeaders().add(new RecordHeader("zone", Broker.bytes("x".repeat(900_000))))))
			.hasSize(100);
	}

	@Test
	void headerWithoutAValueIsAbsent() {
		assertThat(nameIn()).isNull();
		assertThat(nameIn(value((byte[]) null))).isNull();
		assertThat(nameIn(value((byte[]) null), value("prod"))).isEqualTo("prod");
	}

	@Test
	void severalHeadersMustNameTheSame() {
		assertThat(nameIn(value("ci-1"), value("load-test"))).isEqualTo("test");
		assertThat(nameIn(value("prod"), value("load-test"))).isEqualTo("unknown");
		assertThat(nameIn(value("prod"), value("nobody"))).isEqualTo("unknown");
	}

	private @Nullable String nameIn(Header... headers) {
		return this.names.nameIn(new RecordHeaders(headers).add("other", Broker.bytes("prod")));
	}

	private static Header value(String text) {
		return value(Broker.bytes(text));
	}

	private static Header value(byte @Nullable [] bytes) {
		return new RecordHeader("tenancy", bytes);
	}

}
