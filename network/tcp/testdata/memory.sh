#!/usr/bin/env bash
# Prints the resident memory of each node after so many durable writes, and fails if one has more
# than 15 MB and, for each key, 130 bytes beside its value. The program's pages do not count: all nodes share
# them, and the kernel decides how many it maps (36 to 44 MB of one program). It needs Go and Linux.
#
#   network/tcp/testdata/memory.sh [WRITES [KEYS [BYTES]]]
#
# WRITES (1000000) go to KEYS (as many) keys, each once in turn, with values of BYTES
# (16) bytes.
set -euo pipefail
cd "$(dirname "$0")/../../.."
readonly writes=${1:-1000000} keys=${2:-${1:-1000000}} bytes=${3:-16}
readonly most=$((15000000 + (130 + bytes) * keys))

work=$(mktemp -d)
trap '"$work/quorumlab" cluster down --dir "$work/cluster" >/dev/null 2>&1 || true; rm -rf "$work"' EXIT
go build -o "$work/quorumlab" .
export XDG_CACHE_HOME=$work # the last cluster of whoever runs this stays the last
# This measures what a node keeps. By default, Go's collector lets the heap grow to twice that.
GOGC=25 "$work/quorumlab" cluster up --dir "$work/cluster" >/dev/null 2>&1
"$work/quorumlab" bench kv --dir "$work/cluster" --clients 16 --ahead 16 --warmup 1s --duration 30m \
	--requests "$writes" --keys "$keys" --bytes "$bytes"

# field PID NAME prints a size in /proc/PID/status, in bytes.
field() { awk -v name="$2:" '$1 == name { print $2 * 1024 }' "/proc/$1/status"; }

failed=0
for pid in $("$work/quorumlab" cluster status --dir "$work/cluster" --json | grep -o '"pid": *[0-9]*' | grep -o '[0-9]*$'); do
	own=$(field "$pid" RssAnon)
	awk -v r="$(field "$pid" VmRSS)" -v o="$own" -v p="$(field "$pid" VmHWM)" 'BEGIN {
		printf "resident %.1f MB, of which %.1f MB are the program, which all nodes share; at its peak %.1f MB\n", r / 1e6, (r - o) / 1e6, p / 1e6 }'
	if ((own >= most)); then
		failed=1
	fi
done
if ((failed)); then
	printf 'a node has more than %d MB of its own after %d writes to %d keys\n' $((most / 1000000)) "$writes" "$keys"
fi
exit "$failed"
