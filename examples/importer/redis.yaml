# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# An importer against Redis with its default settings. It needs redis-server and redis-cli.
# The trial fails, because a killed server forgets the writes since its last snapshot.
name: redis-import
trial: {nodes: 1}
program: [redis-server, --bind, "{{host .Listen}}", --port, "{{port .Listen}}", --protected-mode, "no"]
drivers:
  load: {run: [./import.sh, redis, "{{.Address}}"]}
  check: {run: [./verify.sh, redis, "{{.Address}}"]}
