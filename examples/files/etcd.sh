#!/bin/sh
# An etcd client that uses one member's HTTP API. It reads a JSON request per line and writes a reply per line.
# Requires curl. Each operation starts several processes, so run it with --timeout 1s.

# get NAME sets $got to that field of the request: a string, a number or a list.
get() {
	got=${line#*"\"$1\":"}
	got=${got#\"}
	got=${got%%\"*}
	got=${got%,}
	got=${got%\}}
}

code() { printf '%s' "$1" | base64; }

# ask METHOD BODY calls etcd and sets $reply. If it fails, the outcome is unknown.
ask() { reply=$(curl --silent --fail --max-time "$timeout" --data "$2" "http://$address/v3/kv/$1"); }

# answer OUTCOME [VALUE]
answer() { echo "{\"id\":$id,\"outcome\":\"$1\",\"value\":${2:-null}}"; }

while read -r line; do
	get id; id=$got
	case $line in *'"value":["'*) echo "{\"id\":$id,\"outcome\":\"fail\",\"error\":\"this client does not support --value-size\"}"; continue ;; esac
	get op; op=$got
	get timeout; timeout=$got
	get key; key=$(code "$got")
	get value; value=${got#[}; value=${value%]}
	case $op in
	open) get address; address=$got; answer ok ;;
	read) # a read has no effect, so it is always safe to report "fail"
		if ! ask range "{\"key\":\"$key\"}"; then answer fail; continue; fi
		found=${reply#*\"value\":\"}
		if [ "$found" = "$reply" ]; then answer ok; else answer ok "$(echo "${found%%\"*}" | base64 -d)"; fi ;;
	write) if ask put "{\"key\":\"$key\",\"value\":\"$(code "$value")\"}"; then answer ok; else answer unknown; fi ;;
	cas)
		ask txn "{\"compare\":[{\"key\":\"$key\",\"target\":\"VALUE\",\"value\":\"$(code "${value%,*}")\"}],
			\"success\":[{\"request_put\":{\"key\":\"$key\",\"value\":\"$(code "${value#*,}")\"}}]}" || reply=unknown
		case $reply in unknown) answer unknown ;; *'"succeeded":true'*) answer ok ;; *) answer no ;; esac ;;
	*) answer fail ;;
	esac
done
