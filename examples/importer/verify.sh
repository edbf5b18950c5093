#!/bin/sh
# Usage: verify.sh redis|etcd HOST:PORT
# Fails if the store lacks a record that it has acknowledged.
set -eu
case $1 in
redis) redis-cli -u "redis://$2" keys 'record-*' ;;
etcd) etcdctl --endpoints "$2" get --prefix --keys-only record- ;;
esac >stored
found=$(grep -cxFf imported stored || true)
echo "imported $(wc -l <imported) records, found $found"
[ "$found" -eq "$(wc -l <imported)" ]
