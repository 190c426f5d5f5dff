package io.queuestarter.internal.engine.crash;

import java.lang.ref.Reference;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.KafkaBasics;

/**
 * An application in a JVM of its own, whose calls need much memory.
 */
@KafkaBasics
public class HeavyWorker {

	private static final int ARRAY_MEGABYTES = 4;

	@Value("${megabytes}")
	private int megabytes;

	public static void main(String[] args) {
		ChildJvm.endWithParent();
		SpringApplication.run(HeavyWorker.class, args);
	}

	@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
	void handle(String value) throws InterruptedException {
		byte[][] memory = new byte[this.megabytes / ARRAY_MEGABYTES][ARRAY_MEGABYTES << 20];
		Thread.sleep(1_000);
		Reference.reachabilityFence(memory);
		System.out.println("processed " + value);
	}

}
