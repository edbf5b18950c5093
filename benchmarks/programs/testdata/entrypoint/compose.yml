# An Antithesis suite with one server, whose workload is an entry point.
services:
  db: {image: "redis:7"}
  workload:
    image: redis:7
    entrypoint: [sh, /workload.sh, "${MODE:-patient}"]
    volumes: [./workload.sh:/workload.sh]
    depends_on: [db]
