name: lock-queue
title: Ten clients wait for one lock, and a release wakes only the next one
about: |
  If all clients that wait for a lock watch the same node, each release wakes everybody,
  and all but one wake up in vain: the herd effect. In ZooKeeper's recipe each client
  has a numbered node and watches the one just before its own. So the lock is granted in
  order of arrival, and a release costs the same for ten clients as for a thousand.
source: "Apache ZooKeeper, Recipes, Locks (no herd effect); Apache Curator, InterProcessMutex"

protocol: zookeeper
parameters: {ttl: 30, hold: 5, rest: 1000}
applications: {lock: 10}
cluster: {nodes: [z1, z2, z3], tick: 100ms}
links: {delay: {uniform: [1ms, 5ms]}}
topics:
  lock by ZooKeeper: "With Curator's lock, a release wakes a single waiting client, however many there are."
timeline:
  - {at: 1s, say: "Ten clients want the lock. Each holds it for half a second, and does not want it again."}
  - at: 2s
    ask: "One releases the lock, and the others wait. How many of them are notified?"
    answer: "One: the client whose node comes next. The only other notification goes to the client that released the lock, because it watches its own node in case somebody deletes it."
  - {at: 9s, say: "All ten have held the lock, with 19 notifications. If all had watched the same node, there would have been 55."}
until: 10s

expect:
  all:
    linearizable: any # the clients ask for nothing but the lock
    lock: holds
    happens:
      - {note: acquired, count: 10, phrase: each client gets the lock once}
      - {note: watch-triggered, count: 19, phrase: a release notifies only the next client and the one that released}
