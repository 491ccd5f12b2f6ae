#!/usr/bin/env bash
# Measures three servers of ZooKeeper (Debian: apt-get install zookeeper) and three nodes of this
# project on this machine, on loopback, with fsync, by the same `bench kv`. They take turns for five rounds,
# so that other load on the machine affects both. It prints the medians of the rounds' ratios.
# What is given is handed on to `bench kv`:
#
#   zookeeper.sh [--clients 64] [--bytes 100] [--duration 20s] [--warmup 10s]
set -euo pipefail
cd "$(dirname "$0")/../../.."
if [[ ! -e /usr/share/java/zookeeper.jar ]]; then
	echo "error: ZooKeeper is missing; hint: apt-get install zookeeper" >&2
	exit 1
fi
# Not in /tmp, which may be no real disk.
work=$(mktemp -d "${COMPARE_DIR:-/var/tmp}/compare.XXXXXX")
servers=()
finish() {
	"$work/quorumlab" cluster down --dir "$work/ours" >/dev/null 2>&1 || true
	stop
	rm -rf "$work"
}
stop() { { kill -9 "${servers[@]}" && wait; } 2>/dev/null || true; }
trap finish EXIT
go build -buildvcs=false -o "$work/quorumlab" .
export XDG_CACHE_HOME=$work # the last cluster of whoever runs this stays the last

readonly port=22180
addresses=()
. /etc/zookeeper/conf/environment # it has the class path
for id in 1 2 3; do
	mkdir "$work/$id"
	echo "$id" >"$work/$id/myid"
	cat >"$work/$id.cfg" <<-END
		tickTime=2000
		initLimit=10
		syncLimit=5
		dataDir=$work/$id
		clientPort=$((port + id))
		clientPortAddress=127.0.0.1
		admin.enableServer=false
		maxClientCnxns=0
		server.1=127.0.0.1:$((port + 101)):$((port + 201))
		server.2=127.0.0.1:$((port + 102)):$((port + 202))
		server.3=127.0.0.1:$((port + 103)):$((port + 203))
	END
	java "-Dzookeeper.log.dir=$work" -Xmx1000m -cp "$CLASSPATH" \
		org.apache.zookeeper.server.quorum.QuorumPeerMain "$work/$id.cfg" >"$work/$id.log" 2>&1 &
	servers+=($!)
	addresses+=("127.0.0.1:$((port + id))")
done
list=$(IFS=, && echo "${addresses[*]}")

# measure NAME ARGUMENT... prints what bench kv says, and keeps it.
measure() {
	local name=$1
	shift
	"$work/quorumlab" bench kv --json "$@" >"$work/$name.json"
	printf '%s: %s writes a second, 99th percentile %s ms\n' "$name" "$(figure "$name" writes_per_second)" "$(figure "$name" p99_ms)"
}
figure() { sed -nE "s/^ *\"$2\": ([0-9.e+-]+),?$/\1/p" "$work/$1.json"; }

"$work/quorumlab" kv get / --servers "$list" --timeout 60s >/dev/null
"$work/quorumlab" cluster up --direct --dir "$work/ours" >/dev/null 2>&1
"$work/quorumlab" bench kv --servers "$list" --duration 8s --warmup 1s >/dev/null # Java compiles its hot code.
for _ in 1 2 3 4 5; do
	measure ZooKeeper --servers "$list" "$@"
	measure quorumlab --dir "$work/ours" "$@"
	for name in writes_per_second p99_ms; do
		awk -v ours="$(figure quorumlab $name)" -v theirs="$(figure ZooKeeper $name)" 'BEGIN { print ours / theirs }' >>"$work/$name"
	done
done
median() { sort -g "$work/$1" | sed -n 3p; }
awk -v writes="$(median writes_per_second)" -v latency="$(median p99_ms)" 'BEGIN {
	printf "ours: %.2f times the writes, %.2f times the 99th percentile\n", writes, latency }'
