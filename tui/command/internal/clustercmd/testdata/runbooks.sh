# Stages the accidents for TestRunbooks, so that every block runs.
source "${0%/*}/operator.sh"

on '1 2 3' install.1
on '1 2 3' install.2
on 1 install.3 back-up.1 back-up.1 tree-quota.1 full-disk.1 full-disk.2 server-down.1 no-leader.1 replicas-differ.1
quorumlab kv put leak/a/b lost
subtree=/leak
on 1 tree-quota.2
quorumlab kv get leak && exit 1
subtree=/greeting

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
quorumlab cluster backup backup.jsonl --force 2>&1 | grep 'kept as backup.jsonl.kept-1'

# The majority is lost again, and the files of the first rescue are still there.
quorumlab kv put survivor only-on-disk
until quorumlab data log data1 /survivor | grep created; do sleep 0.2; done
stop 2 3
rm -r data2/quorumlab data3/quorumlab
on 1 lost-majority.1 lost-majority.2 lost-majority.3
on '1 2 3' lost-majority.4
on 1 lost-majority.5
quorumlab kv get survivor | grep only-on-disk

stop 3
on '1 2' full-disk.2
on 1 go-back.1 procedures.1 go-back.1
on '1 2' go-back.2
on 1 go-back.3
cmp data1/version-2/snapshot.* data2/version-2/snapshot.*
grep latest data1/version-2/snapshot.*
grep latest for-zookeeper/version-2/snapshot.*

diff <(ls blocks | sort) <(sort -u used)
