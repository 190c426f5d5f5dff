-- Records that were processed, for queues with an inbox.
CREATE TABLE IF NOT EXISTS kafka_queue_inbox (
	id CHAR(36) NOT NULL PRIMARY KEY,
	processed_at TIMESTAMP DEFAULT CURRENT_TIMESTAMP NOT NULL,
	KEY kafka_queue_inbox_processed_at (processed_at)
) ENGINE = InnoDB;
