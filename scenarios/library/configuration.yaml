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
    topics:
      configuration centre: "All machines use the same configuration, and follow its changes without being restarted. A machine that was away reads the current version when it is back."
    applications: {publisher: admin, subscriber: 40}
    timeline:
      - {at: 1s, say: "Forty machines share a configuration, which changes five times, every two seconds."}
      - {at: 5s, crash: [subscriber1, subscriber2, subscriber3]}
      - {at: 5s, partition: {isolate: subscriber4}, for: 4s}
      - {at: 7s, crash: leader}
      - at: 7s
        ask: "Three machines are down, one is cut off, and now a server of the service fails as well. Who tells them what they missed?"
        answer: "Nobody has to: each reads the current version when it reconnects, and sets a new watch."
      - {at: 12s, restart: all}
      - {at: 20s, say: "All forty have the latest version, and none ever went back to an older one."}
    swarm: {faults: [crash, pause, partition], from: 2s, until: 12s, down: 1}
  disconf:
    title: a watch reports only one change
    topics:
      disconf: "disconf, today Apollo: a watch says that something has changed, but does not report every change. The latest version always arrives."
    parameters: {publish: 1, changes: 50}
    applications: {publisher: 2, subscriber: 1}
    cluster: {tick: 20ms}
    links: # The machine is far away, so that with every seed a change comes before it has read the last one.
      between:
        - {from: subscriber1, to: n1, delay: 40ms}
        - {from: subscriber1, to: n2, delay: 40ms}
        - {from: subscriber1, to: n3, delay: 40ms}
    until: 8s
    timeline:
      - {at: 0s, say: "A machine reads the configuration and is notified of the next change, once. Then it reads again."}
      - at: 100ms
        ask: "The second change comes before a machine has read the first. Will the machine ever see the first one?"
        answer: "No. It learns that something has changed, and reads the current version. If you need every value, use a log, not a watch."
      - {at: 1s, say: "Two scripts change it fifty times each, one change after the other."}
    check: {idle: 3, timers: 1, hints: all}
  diamond:
    title: servers dump a database, and machines ask them
    topics:
      diamond: "diamond, today Nacos: a version is never older than the dump and polling intervals together, but a machine that asks two servers may go back to an older one."
    protocol: primarybackup
    parameters: {dump: 10, poll: 2, publish: 10, changes: 16}
    applications: {publisher: admin, dump: 2, subscriber: 1}
    check: {from: 90ms, idle: 7}
    timeline:
      - {at: 1s, say: "Two servers read the database at least once a second. A machine asks them in turn, at least five times a second."}
      - at: 2s
        ask: "How old can a machine's version be?"
        answer: "As old as both intervals together, if the machine asks just before the server reads, and the previous read was just before the change."
      - {at: 6s, say: "The servers read at different times. So a machine that asks the other one next may go back to an older version."}
  long-poll:
    title: the servers hold each request until there is a change
    topics:
      diamond: "Nacos, diamond's successor, holds a request for up to 30 s and answers when there is a change: nearly as fast as a watch, with few requests."
    protocol: primarybackup
    parameters: {dump: 2, long_poll: 300, publish: 400, changes: 2}
    applications: {publisher: admin, dump: 2, subscriber: 4}
    check: {from: 90ms}
    timeline:
      - {at: 1s, say: "Now a machine says which version it has, and the server does not answer until it has a newer one, or 30 seconds have passed. Then the machine asks again."}
      - at: 39s
        ask: "Each machine sends only two requests a minute. How long does it take to learn of a change?"
        answer: "A fraction of a second: its request is already waiting at the server. This is called long polling."
      - {at: 60s, crash: dump1}
      - {at: 65s, restart: dump1}
      - {at: 85s, say: "When a server crashed, its machines turned to the other one. None went back to an older version, because each request names the version that it has."}
    until: 95s
  cut:
    title: a server that dumps the database is cut off from it
    topics:
      diamond: "diamond, today Nacos: a server that has lost its database keeps answering, and nobody knows how old its answers are."
    protocol: primarybackup
    applications: {publisher: admin, dump: 1, subscriber: 3}
    timeline:
      - {at: 1s, say: "Now only one server reads the database."}
      - {at: 5s, partition: {cut: [dump1 <-> n1, dump1 <-> n2, dump1 <-> n3]}, for: 7s}
      - at: 5s
        ask: "It loses its connection to the database. Should it keep answering?"
        answer: "diamond does: an old configuration is better than none. But nobody can say any more how old it is."
      - {at: 18s, say: "It reaches the database again, and all machines learn the latest version."}
  watch:
    title: every version has a number, and machines read them all in order
    protocol: zab
    topics:
      etcd: "etcd keeps every revision for a while: a watch resumes after the last revision seen, and misses none."
    parameters: {versions: each, publish: 1, changes: 50, reads: sync}
    applications: {publisher: 2, subscriber: 3}
    cluster: {tick: 50ms}
    clients: [{name: user, at: n1, retry: all, count: 3, side: users}]
    workload: {random: {from: 1s, until: 14s, rate: 2/s, keys: 2, mix: {read: 2, write: 1, cas: 1}}}
    timeline:
      - {at: 1s, say: "Two scripts publish fifty versions each. Here the service keeps every version, not only the latest."}
      - {at: 2s, crash: subscriber1}
      - {at: 2s, partition: {isolate: subscriber2}, for: 4s}
      - {at: 4s, crash: leader}
      - at: 5s
        ask: "One machine is down, another is cut off, and the leader has crashed. Will they miss a version?"
        answer: "No. Each asks for the version after the last one it has seen, however long ago that was."
      - {at: 7s, restart: all}
      - {at: 14s, say: "All machines have read every version in order. The price is that the service has to store them; etcd does so until it compacts its history."}
    until: 16s
  etcd:
    title: a lease expires although its owner is alive
    topics:
      etcd: "In etcd, the lease of an owner that is cut off expires although the owner is alive. The owner has to stop by its own clock."
    protocol: zab
    cluster: {clocks: {ann: {drift: 5%}, bob: {drift: -5%}}}
    parameters: {fence: on, hold: 0, ttl: 30}
    applications: {lock: [ann, bob], resource: registry}
    timeline:
      - {at: 1s, say: "Either Ann or Bob is registered, by a key that expires three seconds after its owner was last heard from. The other waits."}
      - {at: 4s, partition: {cut: [ann <-> n1, ann <-> n2, ann <-> n3]}, for: 5s}
      - {at: 10s, partition: {cut: [bob <-> n1, bob <-> n2, bob <-> n3]}, for: 5s}
      - at: 10s
        ask: "First Ann is cut off from the service, and later Bob. Both are alive and working. Whose is the key?"
        answer: "The other one's. The service cannot tell a client that is cut off from a dead one, and a lease limits how long it waits."
      - {at: 16s, say: "The client that was cut off stopped in time, although their clocks disagree: it relies on only two of the three seconds."}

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
