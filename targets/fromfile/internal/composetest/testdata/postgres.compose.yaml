services:
  db:
    image: postgres:15
    command: [-c, "cluster_name=it's mine"]
    environment:
      POSTGRES_USER: app
      POSTGRES_PASSWORD_FILE: /password
      POSTGRES_INITDB_ARGS: --data-checksums --auth=scram-sha-256 --locale='en_US.UTF-8'
    configs:
      - password
      - {source: table, target: /docker-entrypoint-initdb.d/1.sql}
      - {source: column, target: /docker-entrypoint-initdb.d/2.sh}
    depends_on: {named: {condition: service_healthy}, numbered: {condition: service_healthy}}
  named:
    image: postgres:15
    user: postgres
    environment: {POSTGRES_PASSWORD: secret, POSTGRES_DB: my-shop}
    command: sh -c "echo 'CREATE TABLE packed ()' | gzip >/docker-entrypoint-initdb.d/1.sql.gz; exec docker-entrypoint.sh postgres"
    healthcheck: {test: psql my-shop -c 'TABLE packed'}
  numbered:
    image: postgres:15
    user: "1234:1234"
    environment: {POSTGRES_HOST_AUTH_METHOD: trust}
    healthcheck: {test: [CMD, pg_isready]}
configs:
  password: {content: "secret\n"}
  table: {content: "CREATE TABLE item (k text PRIMARY KEY CHECK (current_setting('data_checksums') = 'on'))"}
  column: {content: "psql -U $$POSTGRES_USER <<<'ALTER TABLE item ADD v bigint'"}
