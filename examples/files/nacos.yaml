# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# Nacos 3 with embedded storage. Requires java. Put nacos-server.jar from the release's target directory beside this file.
# These requests were run against Nacos 3.0.3. The project's tests do not run this file; they only check that it is valid.
#
# Each register is a configuration entry, which Nacos replicates with Raft. The set is a service's instance list.
# Persistent instances use Raft (CP); ephemeral ones use Distro (AP, selected with nacos.yaml:mode=ap).
name: nacos
options: {mode: [cp, ap]}
claims:
  cap: '{{if eq .Options.mode "ap"}}AP{{else}}CP{{end}}'
  expect:
    - stale read # nodes serve reads from a cache
    - '{{if eq .Options.mode "ap"}}lost commit{{end}}' # Distro's nodes need not converge after a partition
port: 8848
trial:
  nodes: 3
  workload: '{{if eq .Options.mode "ap"}}set{{else}}register{{end}}' # the mode affects only the set
start-restarts: 3 # a new node sometimes loses a race and exits
files:
  conf/cluster.conf: '{{join "\n" "%[2]s:8848" .IPs}}' # without it, Nacos looks for an address server
  conf/application.properties: |
    db.pool.config.connectionTimeout=60000
    nacos.config.namespace.compatible.mode=false
    nacos.core.auth.admin.enabled=false
    nacos.core.auth.console.enabled=false
    nacos.core.auth.server.identity.key=test
    nacos.core.auth.server.identity.value=test
program:
  - java
  - -Xmx512m
  - -XX:+UseSerialGC
  - -XX:TieredStopAtLevel=1
  - --add-opens=java.base/java.lang=ALL-UNNAMED
  - --add-opens=java.base/java.lang.reflect=ALL-UNNAMED
  - --add-opens=java.base/java.util=ALL-UNNAMED
  - -DembeddedStorage=true
  - -Dnacos.deployment.type=server
  - -Dnacos.home={{.Data}}
  - -Dnacos.server.ip={{.IP}}
  - -jar
  - "{{.Dir}}/nacos-server.jar"
  - --spring.config.additional-location=file:{{.Data}}/conf/
ready:
  http: GET /nacos/v3/admin/core/state/readiness
  answer: '{{if and (eq .Status 200) (eq .Reply.code 0)}}ok{{else}}fail: {{.Reply}}{{end}}'
leader: # each Raft group is a shard
  http: GET /nacos/v3/admin/core/cluster/node/self
  answer: >-
    {{$self := printf "%s:7848" .IP}}{{$led := ""}}
    {{- range $group, $raft := .Reply.data.extendInfo.raftMetaData.metaDataMap}}
    {{- if eq (print $raft.leader) $self}}{{$led = printf "%s %s=%v" $led $group $raft.term}}{{end}}
    {{- end}}{{if $led}}ok{{$led}}{{else}}no{{end}}

client:
  read:
    http: GET /nacos/v3/client/cs/config?groupName=rashomon&dataId={{.Key}}
    answer: >-
      {{if ne .Status 200}}fail: {{.Reply}}{{else if eq .Reply.code 0}}ok {{.Reply.data.content}}
      {{- else if eq .Reply.code 20004}}ok{{else}}fail: {{.Reply.message}}{{end}}
  write:
    http: POST /nacos/v3/admin/cs/config?groupName=rashomon&dataId={{.Key}}&content={{.Value}}
    answer: '{{if and (eq .Status 200) (eq .Reply.code 0) .Reply.data}}ok{{else}}unknown: {{.Reply}}{{end}}'
  add: # Nacos probes a persistent instance, so it is on loopback. The metadata keeps an ephemeral one from expiring.
    http: >-
      POST /nacos/v3/client/ns/instance?serviceName=rashomon&ip=127.0.0.1&port={{.Value}}&ephemeral={{eq .Options.mode "ap"}}&metadata=preserved.heart.beat.timeout=3600000,preserved.ip.delete.timeout=3600000
    answer: '{{if and (eq .Status 200) (eq .Reply.code 0)}}ok{{else}}unknown: {{.Reply}}{{end}}'
  read-all:
    http: GET /nacos/v3/client/ns/instance/list?serviceName=rashomon
    answer: '{{if and (eq .Status 200) (eq .Reply.code 0)}}ok {{range .Reply.data}}{{.port}} {{end}}{{else}}fail: {{.Reply}}{{end}}'
