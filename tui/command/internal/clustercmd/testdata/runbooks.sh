# Stages the accidents for TestRunbooks, and runs the pages' blocks. Block K of a page is the file blocks/PAGE.K.
set -ex
trap 'jobs -p | xargs -r kill; tail -n 5 ./*.log' EXIT
trap exit TERM

systemctl() {
	if [[ $1 != start && -e $n.pid ]]; then
		kill "$(cat "$n.pid")"
		wait "$(cat "$n.pid")"
		rm "$n.pid"
	fi
	if [[ $1 == *start ]]; then
		quorumlab serve --config "zoo$n.cfg" 2>>"$n.log" &
		echo $! >"$n.pid"
	fi
}

journalctl() { tail "$n.log"; }

# localize BLOCK prints a block with the hosts and folders of server $n on this machine.
localize() {
	sed -E "s#/etc/quorumlab#$PWD#g; s#/var/lib/quorumlab#$PWD/data$n#; s#zoo.cfg#zoo$n.cfg#; s#PASSWORD#$password#; s#zk1.p12#localhost.p12#
		s#//zk1#//zk$n#; s#zk(.):(228|808).#localhost:\2\1#g; s#Port=(228|808).#Port=\1$n#; /^server[.]/d" "blocks/$1"
	echo "$1" >>used
}

# on 'N...' BLOCK... runs the blocks on each of those servers.
on() {
	for n in $1; do
		eval "$(localize README.1)"
		for block in "${@:2}"; do
			source "blocks/$block"
			echo "$block" >>used
		done
	done
}

# configure N... writes the files of an ensemble of those servers.
configure() {
	for n; do
		mkdir -p "data$n"
		echo "$n" >"data$n/myid"
		localize secure.4 >"zoo$n.cfg"
		for id; do echo "server.$id=localhost:288$id:388$id"; done >>"zoo$n.cfg"
	done
}

stop() { for n; do systemctl stop; done; }
await_members() { until [[ $(quorumlab cluster members) == "$1" ]]; do sleep 0.2; done; }

host=localhost password=secret subtree=/greeting
on 1 secure.1 secure.2
localize secure.3 >jaas.conf
configure 1 2 3
on '1 2 3' install.1
on '1 2 3' install.2
on 1 install.3 back-up.1 back-up.1 tree-quota.1 full-disk.1 full-disk.2 server-down.1 no-leader.1 replicas-differ.1

# The znode has also been deleted once before.
quorumlab kv delete greeting
quorumlab kv put greeting latest
quorumlab kv delete greeting
until (($(quorumlab data log data1 /greeting | grep -c deleted) == 2)); do sleep 0.2; done
on 1 undo.1 undo.2 undo.3
quorumlab kv get greeting && exit 1
on 1 undo.4
quorumlab kv get greeting | grep latest

on 3 replace-a-disk.1 replace-a-disk.2 replace-a-disk.3
configure 1 2 3 4 5
on '4 5' install.1
on '1 2 3' upgrade.1
await_members 1,2,3,4,5
on 1 resize.1
configure 1 2 3
on '1 2 3' upgrade.1
await_members 1,2,3
stop 4 5

stop 2 3
on 2 damaged-log.1
rm -r data2/quorumlab data3/quorumlab
on 1 lost-majority.1 lost-majority.2 lost-majority.3
on '1 2 3' lost-majority.4
on 1 lost-majority.5
quorumlab kv get greeting | grep latest
quorumlab cluster backup backup.jsonl --force 2>&1 | grep 'another ensemble'

stop 3
on '1 2' full-disk.2
on 1 go-back.1 procedures.1 go-back.1
on '1 2' go-back.2
on 1 go-back.3
cmp data1/version-2/snapshot.* data2/version-2/snapshot.*
grep latest data1/version-2/snapshot.*
grep latest for-zookeeper/version-2/snapshot.*

diff <(ls blocks | sort) <(sort -u used)
