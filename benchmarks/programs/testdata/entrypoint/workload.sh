# Usage: workload.sh patient|resends|idle|stalls|quits
report() { echo "$1" >>"$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"; }
until redis-cli -h db ping; do sleep 0.1; done
report '{"antithesis_setup": {"status": "complete"}}'
[ "$1" != idle ] || exit 0
for key in $(seq 10000); do
	began=$(date +%s%3N)
	count=$(redis-cli -h db incr "$key") || continue
	if [ "$1" = resends ] && [ $(($(date +%s%3N) - began)) -gt 300 ]; then # The reply was late.
		count=$(redis-cli -h db incr "$key") || continue
	fi
	[ "$count" = 1 ] && once=true || once=false
	report '{"antithesis_assert": {"hit": true, "assert_type": "always", "condition": '$once', "message": "applied once"}}'
	[ "$1" != quits ] || exit 0
	[ "$1" != stalls ] || [ "$key" -lt 8 ] || exec sleep 100000
	sleep 0.1
done
