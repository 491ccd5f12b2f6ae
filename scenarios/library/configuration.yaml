name: configuration
title: A configuration change must reach every machine
about: |
  A switch is to be changed on all machines of a shop without restarting them. disconf
  (today Apollo) keeps it in ZooKeeper, which notifies the machines that watch it.
  diamond (today Nacos) keeps it in a database that servers dump periodically, and
  machines poll those servers. etcd has leases: whatever a machine has registered
  disappears when the machine falls silent. Each promises something different, but all
  deliver the latest version in the end.
source: Apache ZooKeeper, Programmer's Guide, Watches

protocol: zookeeper
cluster: {nodes: 3, tick: 100ms}
links: {delay: {uniform: [2ms, 10ms]}}
until: 25s

runs:
  need:
    title: forty machines, some of which fail
    # All machines use the same configuration, and follow its changes without being restarted. A
    # machine that was away reads the current version when it is back.
    applications: {publisher: admin, subscriber: 40}
    timeline:
      - {at: 5s, crash: [subscriber1, subscriber2, subscriber3]}
      - {at: 5s, partition: {isolate: subscriber4}, for: 4s}
      - {at: 7s, crash: leader}
      - {at: 12s, restart: all}
    swarm: {faults: [crash, pause, partition], from: 2s, until: 12s, down: 1}
  disconf:
    title: a watch reports only one change
    # disconf, today Apollo: a watch says that something has changed, but does not report every
    # change. The latest version always arrives.
    parameters: {publish: 1, changes: 50}
    applications: {publisher: 2, subscriber: 1}
    cluster: {tick: 20ms}
    links: # The machine is far away, so that with every seed a change comes before it has read the last one.
      between:
        - {from: subscriber1, to: n1, delay: 40ms}
        - {from: subscriber1, to: n2, delay: 40ms}
        - {from: subscriber1, to: n3, delay: 40ms}
    until: 8s
    check: {idle: 3, timers: 1, hints: all}
  diamond:
    title: servers dump a database, and machines ask them
    # diamond, today Nacos: a version is never older than the dump and polling intervals together,
    # but a machine that asks two servers may go back to an older one.
    protocol: primarybackup
    parameters: {dump: 10, poll: 2, publish: 10, changes: 16}
    applications: {publisher: admin, dump: 2, subscriber: 1}
    check: {from: 90ms, idle: 7}
  long-poll:
    title: the servers hold each request until there is a change
    # Nacos, diamond's successor, holds a request for up to 30 s and answers when there is a change:
    # nearly as fast as a watch, with few requests.
    protocol: primarybackup
    parameters: {dump: 2, long_poll: 300, publish: 400, changes: 2}
    applications: {publisher: admin, dump: 2, subscriber: 4}
    check: {from: 90ms}
    timeline:
      - {at: 60s, crash: dump1}
      - {at: 65s, restart: dump1}
    until: 95s
  cut:
    title: a server that dumps the database is cut off from it
    # diamond, today Nacos: a server that has lost its database keeps answering, and nobody knows
    # how old its answers are.
    protocol: primarybackup
    applications: {publisher: admin, dump: 1, subscriber: 3}
    timeline:
      - {at: 5s, partition: {cut: [dump1 <-> n1, dump1 <-> n2, dump1 <-> n3]}, for: 7s}
  watch:
    title: every version has a number, and machines read them all in order
    protocol: zab
    # etcd keeps every revision for a while: a watch resumes after the last revision seen, and
    # misses none.
    parameters: {versions: each, publish: 1, changes: 50, reads: sync}
    applications: {publisher: 2, subscriber: 3}
    cluster: {tick: 50ms}
    clients: [{name: user, at: n1, retry: all, count: 3, side: users}]
    workload: {random: {from: 1s, until: 14s, rate: 2/s, keys: 2, mix: {read: 2, write: 1, cas: 1}}}
    timeline:
      - {at: 2s, crash: subscriber1}
      - {at: 2s, partition: {isolate: subscriber2}, for: 4s}
      - {at: 4s, crash: leader}
      - {at: 7s, restart: all}
    until: 16s
  etcd:
    title: a lease expires although its owner is alive
    # In etcd, the lease of an owner that is cut off expires although the owner is alive. The owner
    # has to stop by its own clock.
    protocol: zab
    cluster: {clocks: {ann: {drift: 5%}, bob: {drift: -5%}}}
    parameters: {fence: on, hold: 0, ttl: 30}
    applications: {lock: [ann, bob], resource: registry}
    timeline:
      - {at: 4s, partition: {cut: [ann <-> n1, ann <-> n2, ann <-> n3]}, for: 5s}
      - {at: 10s, partition: {cut: [bob <-> n1, bob <-> n2, bob <-> n3]}, for: 5s}

expect:
  all: {linearizable: any} # the versions are checked, not what clients see
  need:
    versions-monotone: holds
    versions-latest: holds
    versions-all: any
    happens: [{note: learned, count: ">= 160", phrase: forty machines learn of changes}]
  disconf:
    versions-monotone: holds
    versions-latest: holds
    versions-all: violated
    happens: [{note: published, count: 100, phrase: the configuration is changed a hundred times}]
  diamond:
    versions-fresh: holds
    versions-monotone: violated
    versions-all: any
    versions-latest: holds
    happens: [{note: published, count: 16, phrase: the configuration is changed sixteen times}]
  long-poll:
    versions-fresh: holds
    versions-monotone: holds
    versions-latest: holds
    versions-all: any
    waits: [{since: published, until: learned, longest: "<= 300ms"}]
    happens: [{note: learned, count: "<= 30", phrase: four machines get by with few answers in 95 seconds}]
  cut:
    versions-fresh: violated
    versions-monotone: holds
    versions-latest: holds
    versions-all: any
    happens: [{note: learned, during: partition, phrase: the server keeps answering}]
  watch:
    linearizable: holds
    versions-all: holds
    versions-monotone: holds
    versions-latest: holds
    happens: [{note: published, count: 100, phrase: the configuration is changed a hundred times}]
  etcd:
    lock: holds
    fencing: holds
    happens: [{note: acquired, during: partition, phrase: a live owner loses the key to the other one}]
