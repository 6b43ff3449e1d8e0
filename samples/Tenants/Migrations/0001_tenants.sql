CREATE TABLE tenants (key text PRIMARY KEY);
