-- Records that were processed, for queues with an inbox. Also adds the index to an existing table.
CREATE TABLE IF NOT EXISTS kafka_queue_inbox (
	id CHAR(36) NOT NULL PRIMARY KEY,
	processed_at TIMESTAMP WITH TIME ZONE DEFAULT CURRENT_TIMESTAMP NOT NULL
);
CREATE INDEX IF NOT EXISTS kafka_queue_inbox_processed_at ON kafka_queue_inbox (processed_at);
INSERT INTO kafka_queue_inbox (id) VALUES ('ddaab10d-05e5-8dae-9dde-258e802029fd');
