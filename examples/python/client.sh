#!/usr/bin/env bash
# The shell version of client.py. It forwards each JSON request line to the server unchanged.
trap '' PIPE # keep running when a node closes the connection

connect() { exec 3>&- && { exec 3<>"/dev/tcp/${address%:*}/${address##*:}"; } 2>/dev/null && connected=yes; }

ask() { printf '%s\n' "$line" >&3 && read -r -t "$timeout" answer <&3; } 2>/dev/null

while read -r line; do
	id=${line#*'"id":'} timeout=${line#*'"timeout":'}
	id=${id%%,*} timeout=${timeout%%[,\}]*}
	case $line in
	*'"op":"open"'*)
		address=${line#*'"address":"'}
		address=${address%%'"'*} connected=
		if connect; then answer='{"outcome":"ok"}'; else answer='{"outcome":"fail"}'; fi ;;
	*)
		if [ ! "$connected" ] && ! connect; then
			answer='{"outcome":"fail","error":"cannot connect to the node"}' # nothing was sent
		elif ! ask; then
			connected= answer='{"outcome":"unknown","error":"no reply from the node"}'
		fi ;;
	esac
	echo "{\"id\":$id,${answer#\{}"
done
