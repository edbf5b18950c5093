services:
  db:
    image: redis:7
    user: redis
    command: --appendonly yes
    depends_on: {check: {condition: service_completed_successfully}}
  file:
    image: redis:7
    command: /redis.conf --databases 2
    configs: [redis.conf]
    healthcheck: {test: redis-cli -h file -p 7000 ping | grep PONG}
  shell:
    image: redis:7
    user: "1234"
    command: sh -c "redis-server --appendonly yes"
    healthcheck: {test: redis-cli -h shell ping | grep PONG}
  check:
    image: redis:7
    command: sh -ec "redis-cli -e -h file -p 7000 ping; redis-cli -e -h shell save; redis-server --version"
    depends_on: {file: {condition: service_healthy}, shell: {condition: service_healthy}}
configs:
  redis.conf: {content: port 7000}
