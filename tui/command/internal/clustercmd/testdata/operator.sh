# Runs the pages' blocks for runbooks.sh and rehearsal.sh. Block K of a page is the file blocks/PAGE.K.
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

# enter NAME moves this shell into that cgroup below $QUORUMLAB_CGROUP, if there is one.
enter() { [[ ! -d ${QUORUMLAB_CGROUP:-none}/$1 ]] || echo $$ >"$QUORUMLAB_CGROUP/$1/cgroup.procs"; }

# on 'N...' BLOCK... runs the blocks on each of those servers, within its limit on memory.
on() {
	for n in $1; do
		enter "$n"
		eval "$(localize README.1)"
		for block in "${@:2}"; do
			source "blocks/$block"
			echo "$block" >>used
		done
	done
	enter outside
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

host=localhost password=secret
on 1 secure.1 secure.2
localize secure.3 >jaas.conf
configure 1 2 3
