#!/bin/sh
# Runs Debian's server with the default of the official build, in which protected mode is off.
[ "${0##*/}" != redis-sentinel ] || exec /usr/bin/redis-sentinel "$@"
case $1 in
-v | --version | -h | --help | --test-memory | --check-system) exec /usr/bin/redis-server "$@" ;;
'' | --*) exec /usr/bin/redis-server --protected-mode no "$@" ;;
esac
if [ -f "$1" ] && grep -qi '^\s*protected-mode' "$1"; then
  exec /usr/bin/redis-server "$@"
fi
file=$1
shift
exec /usr/bin/redis-server "$file" --protected-mode no "$@"
