-- Records that QueueOutbox has not sent yet, and one row without a topic for the lease of each service.
-- Times are milliseconds since 1970. send_at is 0 for "at once, in order", and -1 behind a refused row of the same key.
CREATE TABLE IF NOT EXISTS kafka_queue_outbox (
	id VARCHAR(36) CHARACTER SET ascii NOT NULL PRIMARY KEY,
	seq BIGINT NOT NULL AUTO_INCREMENT,
	service VARCHAR(100) NOT NULL,
	topic VARCHAR(249),
	name VARCHAR(255),
	due_at BIGINT DEFAULT 0 NOT NULL,
	send_at BIGINT,
	bytes BIGINT,
	record_key LONGBLOB,
	headers LONGBLOB,
	payload LONGBLOB,
	attempts INT DEFAULT 0 NOT NULL,
	last_error VARCHAR(500),
	held_key BIGINT,
	KEY kafka_queue_outbox_seq (seq),
	KEY kafka_queue_outbox_send_at (service, send_at, seq),
	KEY kafka_queue_outbox_held_key (held_key, send_at)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
