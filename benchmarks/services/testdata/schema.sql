CREATE TABLE views (total bigint NOT NULL);
INSERT INTO views VALUES (0);
CREATE TABLE accounts (id bigint PRIMARY KEY, balance bigint NOT NULL);
INSERT INTO accounts SELECT id, 100 FROM generate_series(0, 4) AS id;
CREATE TABLE settings (key text PRIMARY KEY, value bigint NOT NULL, updated_at timestamptz NOT NULL);
