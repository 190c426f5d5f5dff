package io.queuestarter.sample;

import java.time.Duration;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

import io.queuestarter.test.QueueTest;
import io.queuestarter.test.QueueTester;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.BDDMockito.given;

/** Starts the service with an embedded broker and database. */
@QueueTest
@Tag("broker")
class OrdersTests {

	@Autowired
	private QueueTester queues;

	@Autowired
	private Orders orders;

	@MockitoBean
	private Cards cards;

	@Test
	void orderIsChargedOrFailsUnlessItIsCancelledInTime() {
		Order good = new Order("good", "visa", 12_50);
		given(this.cards.charge(any(), eq(good))).willReturn(true);
		this.orders.place(good);
		this.orders.place(new Order("declined", "expired", 12_50));
		this.orders.place(new Order("cancelled", "visa", 12_50));
		assertThat(this.orders.cancel("cancelled")).isTrue();

		this.queues.advanceOutbox(Duration.ofMinutes(30));

		assertThat(this.orders.cancel("good")).isFalse();
		assertThat(this.orders.statusOf("good")).contains(Order.Status.CHARGED);
		assertThat(this.orders.statusOf("declined")).contains(Order.Status.FAILED);
		assertThat(this.orders.statusOf("cancelled")).contains(Order.Status.CANCELLED);
	}

}
