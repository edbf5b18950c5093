#!/bin/sh
case $1 in
-* | *.conf) exec redis-server "$@" ;;
esac
exec "$@"
