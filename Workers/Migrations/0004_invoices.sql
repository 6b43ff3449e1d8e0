CREATE TABLE invoices (
    tenant text NOT NULL,
    occurrence timestamptz NOT NULL
);
