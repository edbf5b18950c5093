# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# Ceph's monitors, with their config-key store as registers. Requires Debian's ceph-mon and ceph-common.
# librados resends a request to another monitor if its own fails, so a run may note that nodes answered while they were down.
name: ceph
claims: {cap: CP}
trial: {nodes: 3, concurrency: 3, rate: 20, timeout: 1500ms}
port: 3300
files:
  ceph.conf: |
    [global]
    fsid = 5e1f0a52-7c3b-4d0e-9a41-2f6b8c1d7e90
    auth_cluster_required = none
    auth_service_required = none
    auth_client_required = none
    ms_bind_msgr1 = false
    mon_data = {{.Data}}/mon
    mon_data_avail_crit = 0
    run_dir = {{.Data}}
    crash_dir = {{.Data}}
    admin_socket = {{.Data}}/admin.sock
    log_to_file = false
    mon_cluster_log_to_file = false
init:
  program:
    - sh
    - -c
    - >-
      monmaptool -c ceph.conf --create --enable-all-features {{range $node, $address := .Peers}}--addv {{$node}} '[v2:{{$address}}]' {{end}} monmap &&
      ceph-mon -c ceph.conf -i {{.Node}} --mkfs --monmap monmap
program: [ceph-mon, -c, "{{.Data}}/ceph.conf", -i, "{{.Node}}", -d]
ready:
  run: [ceph, --admin-daemon, "{{.Data}}/admin.sock", mon_status]
  answer: '{{if find "\"state\": \"(leader|peon)\"" .Reply}}ok{{else}}no{{end}}'
client: [/usr/bin/python3, ceph_client.py]
workloads: [register]
lacks: [cas]
