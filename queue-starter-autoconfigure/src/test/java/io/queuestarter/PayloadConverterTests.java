package io.queuestarter;

import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.springframework.core.convert.converter.Converter;

import io.queuestarter.test.QueueSimulator;

import static org.assertj.core.api.Assertions.assertThat;

class PayloadConverterTests {

	@Test
	void payloadMayFollowTheContextAndHaveAConverter() {
		Billing billing = new Billing();
		try (QueueSimulator queues = QueueSimulator.of(billing, new CsvTrips())) {
			queues.send("trips", "{\"id\":7,\"city\":\"Oslo\"}").awaitProcessed();
			queues.send("trips", "8;Rome").awaitProcessed();
		}

		assertThat(billing.trips).containsExactly(new Trip(7, "Oslo"), new Trip(8, "Rome"));
	}

	record Trip(int id, String city) {
	}

	static class CsvTrips implements Converter<String, Trip> {

		@Override
		public Trip convert(String line) {
			return new Trip(Integer.parseInt(line.split(";")[0]), line.split(";")[1]);
		}

	}

	static class Billing {

		final List<Trip> trips = new ArrayList<>();

		@QueueListener(id = "trips", topics = "trips", groupId = "trips")
		void charge(QueueContext context, Trip trip) {
			this.trips.add(trip);
		}

	}

}
