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

	private static final int MB = 1 << 20;

	@Value("${megabytes}")
	private int megabytes;

	@Value("${array-bytes}")
	private int arrayBytes;

	@Value("${millis:500}")
	private int millis;

	/** What the application holds anyway. */
	final byte[][] cache;

	HeavyWorker(@Value("${cache}") int cacheMegabytes) {
		this.cache = new byte[cacheMegabytes * 128][MB / 128];
	}

	public static void main(String[] args) {
		ChildJvm.endWithParent();
		SpringApplication.run(HeavyWorker.class, args);
	}

	@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
	void handle(String value) throws InterruptedException {
		byte[][] memory = new byte[this.megabytes * MB / this.arrayBytes][this.arrayBytes];
		Thread.sleep(this.millis);
		Reference.reachabilityFence(memory);
		System.out.println("processed " + value);
	}

}
