package io.queuestarter.internal.engine.crash;

import java.util.ArrayList;
import java.util.List;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.KafkaBasics;

/**
 * An application in a JVM of its own. It prints each record, and one record ends it.
 */
@KafkaBasics
public class DeadlyWorker {

	@Value("${deadly}")
	private String deadly;

	@Value("${death}")
	private String death;

	@Value("${millis}")
	private long millis;

	public static void main(String[] args) {
		ChildJvm.endWithParent();
		SpringApplication.run(DeadlyWorker.class, args);
	}

	@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
	void handle(String value) throws InterruptedException {
		if (value.equals(this.deadly)) {
			die();
		}
		Thread.sleep(this.millis);
		System.out.println("processed " + value);
	}

	private void die() {
		List<long[]> heap = new ArrayList<>();
		while (this.death.equals("heap")) {
			heap.add(new long[8 << 20]);
		}
		if (this.death.equals("exit")) {
			System.exit(1);
		}
		Runtime.getRuntime().halt(1);
	}

}
