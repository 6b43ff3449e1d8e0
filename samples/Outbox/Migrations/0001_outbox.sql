CREATE TABLE accounts (id text PRIMARY KEY, balance bigint NOT NULL);

CREATE TABLE outbox (
    id bigint GENERATED ALWAYS AS IDENTITY,
    partition int NOT NULL,
    key text NOT NULL,
    body text NOT NULL,
    PRIMARY KEY (partition, id));

-- Simulates a message broker, and shows which node relayed each message under which fencing token.
CREATE TABLE deliveries (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    key text NOT NULL,
    body text NOT NULL,
    node text NOT NULL,
    token bigint NOT NULL);
