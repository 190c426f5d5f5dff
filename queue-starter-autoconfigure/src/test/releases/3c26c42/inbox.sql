-- Records that were processed, for queues with an inbox
CREATE TABLE IF NOT EXISTS kafka_queue_inbox (
	id CHAR(36) NOT NULL PRIMARY KEY,
	processed_at TIMESTAMP DEFAULT CURRENT_TIMESTAMP NOT NULL
);
INSERT INTO kafka_queue_inbox (id) VALUES ('ddaab10d-05e5-8dae-9dde-258e802029fd');
