# A suite in the form that Antithesis runs. Its client reads the server's live volume.
services:
  db:
    image: redis:7
    command: [redis-server, --protected-mode, "no", --dir, /store, --appendonly, "yes", --appendfsync, always]
    volumes: [store:/store]
    healthcheck: {test: [CMD, redis-cli, ping], interval: 1s, retries: 30}
  client:
    image: redis:7
    entrypoint: [sh, -c]
    command:
      - |
        echo '{"antithesis_setup": {"status": "complete"}}' >>"$$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"
        exec sleep 100000
    environment: {EXPECT: "${EXPECT:-record}"}
    volumes: [store:/seen, ./test:/opt/antithesis/test/v1]
    depends_on: {db: {condition: service_healthy}}
volumes: {store: {}}
