# seed: 6
#
# A client asks to reopen its session, and crashes. The request waits behind other clients' writes,
# and renews the session when it is committed. The check of session expiry used to count the timeout
# from the crash, and reported a session that was rightly still open.
name: zookeeper-session-is-reopened-after-the-crash
title: A crashed client's request to reopen its session is committed late
about: The session must expire one timeout after that request, not after the crash.
source: sweep zookeeper-primarybackup
protocol: zookeeper-primarybackup
parameters: {replication: sync, minSessionTimeout: "60", maxSessionTimeout: "60", operationsPerEntry: "1", fuzzRate: "4", fuzzFeatures: "pipeline,reconnect"}
applications: {fuzzer: [ann, bob, kim]}
cluster: {nodes: 1, tick: 200ms, disk: {latency: 1s}}
timeline: [{at: 15s, crash: [ann, bob, kim], power: true}]
until: 70s
expect:
  all: {session-expiry: holds}
