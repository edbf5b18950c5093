# A three-member etcd cluster that bootstraps through a discovery service ("directory").
# A one-off job ("size") configures discovery, and a proxy runs in front of the members.
x-member: &member
  image: quay.io/coreos/etcd:v3.5.21
  expose: [2379]
  volumes: [/var/lib/etcd] # disk faults act on a service's volumes
  environment:
    ETCD_DATA_DIR: /var/lib/etcd
    ETCD_DISCOVERY: http://directory:2379/v2/keys/trial
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  healthcheck: &health {test: [CMD, etcdctl, endpoint, health], interval: 1s, retries: 30}
  depends_on: {size: {condition: service_completed_successfully}}

services:
  directory:
    image: quay.io/coreos/etcd:v3.5.21
    command: etcd --enable-v2 --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://directory:2379
    healthcheck: *health
  size: # registers the cluster size, then exits
    image: quay.io/coreos/etcd:v3.5.21
    environment: {ETCDCTL_API: "2"}
    command: etcdctl --endpoints=http://directory:2379 set /trial/_config/size 3
    depends_on: {directory: {condition: service_healthy}}
  db1:
    <<: *member
    command: etcd --name=db1 --advertise-client-urls=http://db1:2379 --initial-advertise-peer-urls=http://db1:2380
  db2:
    <<: *member
    command: etcd --name=db2 --advertise-client-urls=http://db2:2379 --initial-advertise-peer-urls=http://db2:2380
  db3:
    <<: *member
    command: etcd --name=db3 --advertise-client-urls=http://db3:2379 --initial-advertise-peer-urls=http://db3:2380
  proxy:
    image: quay.io/coreos/etcd:v3.5.21
    command: etcd grpc-proxy start --listen-addr=0.0.0.0:2379 --endpoints=db1:2379,db2:2379,db3:2379
    healthcheck: {test: [CMD, etcdctl, get, ready], interval: 1s, retries: 30}
    depends_on: {db1: {condition: service_healthy}, db2: {condition: service_healthy}, db3: {condition: service_healthy}}
