# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
#
# UNTESTED: this file has never been run. It is based on the documentation of the Nacos 2 HTTP API
# and image (https://nacos.io/en-us/docs/open-api.html). Requires --world docker.
#
# Each register is a configuration entry, which Nacos replicates with Raft. The set is a service's
# instance list. Persistent instances use Raft (CP); ephemeral instances use Distro (AP, selected with
# nacos.yaml:mode=ap). Ephemeral instances expire after 30 s without a heartbeat, so keep trials short.
name: nacos
claims: {cap: CP, expect: [stale read]} # nodes serve reads from their local copy
options: {mode: [cp, ap]}
image: nacos/nacos-server:v2.3.2
environment:
  MODE: cluster
  EMBEDDED_STORAGE: embedded
  NACOS_SERVERS: '{{join " " "%[2]s" .Peers}}'
  NACOS_SERVER_IP: "{{host .Listen}}"
  NACOS_APPLICATION_PORT: "{{port .Listen}}"
  JVM_XMS: 256m
  JVM_XMX: 256m
  JVM_XMN: 128m # the default is larger than this heap

client:
  read: {http: "GET /nacos/v1/cs/configs?group=rashomon&dataId={{.Key}}"}
  write:
    http: POST /nacos/v1/cs/configs?group=rashomon&dataId={{.Key}}&content={{.Value}}
    answer: '{{if eq (print .Reply) "true"}}ok{{else if eq .Status 200}}unknown: {{.Reply}}{{end}}'
  add: # Nacos probes the address of a persistent instance, so it must be loopback
    http: 'POST /nacos/v1/ns/instance?serviceName=rashomon&ip=127.0.0.1&port={{.Value}}&ephemeral={{eq .Options.mode "ap"}}'
  read-all:
    http: GET /nacos/v1/ns/instance/list?serviceName=rashomon
    answer: '{{if eq .Status 200}}ok {{range .Reply.hosts}}{{.port}} {{end}}{{end}}'
