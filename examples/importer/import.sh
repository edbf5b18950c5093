#!/bin/sh
# Usage: import.sh redis|etcd HOST:PORT
# Imports ten new records, and notes each one that the store has acknowledged.
set -eu
for i in 1 2 3 4 5 6 7 8 9 10; do
	key="record-$RASHOMON_RUN-$i"
	case $1 in
	redis) [ "$(redis-cli -u "redis://$2" set "$key" data)" = OK ] ;;
	etcd) etcdctl --endpoints "$2" --command-timeout 1s put "$key" data >/dev/null ;;
	esac
	echo "$key" >>imported
done
