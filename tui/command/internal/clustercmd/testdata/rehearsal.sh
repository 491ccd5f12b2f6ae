# Stages a bad day for TestRehearsal: small containers, a full tree, a busy application, and Prometheus.
source "${0%/*}/operator.sh"
guide=${0%/*}/../../../../../network/server

await() { until "$@" >/dev/null; do sleep 0.5; done; }
metric() { curl -fsS "$admin/metrics" | awk -v name="$1" 'index($0, name "{") == 1 { printf "%d", $2 }'; }
query() { promtool query instant http://localhost:8089 "$1"; }
all_are_scraped() { query 'sum(up) == 3' | grep .; }
are_rules_evaluated() { query quorumlab:up | grep .; }

# fires ALERT SEVERITY PAGE succeeds if that alert fires, and names that runbook.
fires() {
	curl -fsS localhost:8089/api/v1/alerts | sed 's/{"labels"/\n/g' |
		grep "\"alertname\":\"$1\".*\"severity\":\"$2\".*/runbooks/$3\".*\"state\":\"firing\""
}

# progresses waits until the application has written another 200 znodes.
progresses() {
	local goal=$(($(wc -l <acknowledged) + 200))
	until (($(wc -l <acknowledged) > goal)); do sleep 0.2; done
}

# The job and the rules are the shipped ones. Each step of 15 seconds takes 2.
sed -n '/^global:/,/^```/p' "$guide/monitoring.md" | sed -E '$d; s/15s/2s/g; s/zk(.):808./localhost:808\1/g' >prometheus.yaml
touch alerts.yaml

export GOGC=200 # As in the unit and the StatefulSet.
if [[ -z ${QUORUMLAB_CGROUP:-} ]]; then
	echo quorumlab.parameters.treeQuota=$((32 << 20)) | tee -a zoo?.cfg
fi
on '1 2 3' install.1
on '3 2 1' install.2
prometheus --config.file prometheus.yaml --storage.tsdb.path series --web.listen-address localhost:8089 2>prometheus.log &
prometheus=$!
application fill /app/config 200 >>acknowledged
# The application uses only the server that will survive, so that one has all that was acknowledged.
QUORUMLAB_SERVERS=localhost:2281 application work >>acknowledged 2>application.log &
worker=$!
await all_are_scraped # That takes 5 seconds, which the faster rules would count as an outage.
sed 's/:15s]/:2s]/' "$guide/deploy/alerts.yaml" >alerts.yaml
kill -HUP "$prometheus"
progresses
await are_rules_evaluated
[[ -z $(query ALERTS) ]]

: A client leaks znodes until the tree is at its quota.
application fill /data $(($(metric tree_bytes_limit) * 8 / 10 / 1100)) >>acknowledged
await fires ZooKeeperTreeNearQuota warning tree-quota.md
fires ZooKeeperQuotaRefusesWrites critical tree-quota.md && exit 1
application fill /leak 0 >/dev/null
await fires ZooKeeperQuotaRefusesWrites critical tree-quota.md
quorumlab recipe lock --name deploy -- touch locked
test -e locked
on 1 tree-quota.1 >findings
grep /leak findings
grep 'session 0x' findings
subtree=/leak
on 1 tree-quota.2
progresses

: Somebody deletes the subtree of the application, with its busy queue.
quorumlab kv delete --recursive /app
progresses
application verify <acknowledged && exit 1
subtree=/app
on 1 undo.1 undo.3 undo.4
application verify <acknowledged

: Two servers lose their disks under load.
progresses
on 1 back-up.1
for n in 2 3; do
	kill -KILL "$(cat "$n.pid")"
	wait "$(cat "$n.pid")" || true
	rm -r "$n.pid" "data$n/quorumlab"
done
await fires ServerDown warning server-down.md
await fires ZooKeeperNoLeader critical no-leader.md
on 1 lost-majority.1 lost-majority.2 lost-majority.3
on '1 2 3' lost-majority.4
on 1 lost-majority.5
progresses
kill "$worker"
application verify <acknowledged

# No server has ended by itself.
stop 1 2 3
