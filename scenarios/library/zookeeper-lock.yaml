name: zookeeper-lock
title: A lock that is an ephemeral node, and a client that pauses
about: |
  Three applications take turns with a lock of the coordination service, by ZooKeeper's
  recipe. A client that crashes loses the lock when its session expires, and one that is
  cut off knows in time that it may have lost it. A paused client knows nothing: it
  continues where it was, although another already holds the lock. No lock service can
  prevent that; only the resource that the lock protects can, by refusing the older
  token.
source: Apache ZooKeeper, Recipes, Locks; Kleppmann, How to do distributed locking (2016)

protocol: zookeeper
applications: {lock: [ann, bob, kim]}
parameters: {ttl: 20}
cluster: {nodes: [s1, s2, s3], tick: 100ms}
links: {delay: {uniform: [1ms, 4ms]}}
until: 20s

runs:
  crash:
    title: the client that holds the lock crashes
    timeline:
      - {at: 1s, say: "Ann, Bob and Kim take turns: each works for half a second."}
      - {at: 5s, crash: [ann, bob]}
      - at: 5s
        ask: "One of the two may have held the lock. When does Kim get it?"
        answer: "When the dead client's session expires, 2 s after the service last heard from it. Its node is deleted with the session."
      - {at: 10s, restart: all}
      - {at: 10s, say: "Ann and Bob are back with new sessions, and queue behind Kim."}
    swarm: {faults: [crash, partition, slow, disk, links], from: 2s, until: 14s}
  cut:
    title: clients are cut off, and stop in time
    until: 26s
    parameters: {hold: 25}
    timeline:
      - {at: 1s, say: "Ann, Bob and Kim take turns, and each works for longer than a session lasts without contact."}
      - {at: 5s, say: "All three lose contact with the service for four seconds."}
      - {at: 5s, partition: [[s1, s2, s3], [ann, bob, kim]], for: 4s}
      - at: 5s
        ask: "The client that holds the lock can no longer ask whether it still does. How long may it go on?"
        answer: "For two thirds of its session timeout without a word from the service. The service waits for all of it."
      - {at: 11s, say: "Then the servers lose each other, one after the other. Each disconnects its clients in time, and they find another one."}
      - {at: 11s, partition: {cut: [s1 <-> s2, s1 <-> s3]}, for: 4s}
      - {at: 16s, partition: {cut: [s2 <-> s1, s2 <-> s3]}, for: 4s}
      - {at: 21s, partition: {cut: [s3 <-> s1, s3 <-> s2]}, for: 4s}
    swarm: {faults: [partition], from: 2s, until: 14s}
  pause:
    title: clients pause without knowing it
    until: 52s
    timeline:
      - {at: 4s, pause: [ann, bob], for: 4s}
      - {at: 1s, say: "Ann, Bob and Kim take turns, as before."}
      - {at: 4s, say: "Garbage collection, or a virtual machine that is migrated: two clients pause for longer than their sessions last."}
      - at: 8s
        ask: "A paused client does not know how long it was paused. What does it do first?"
        answer: "It goes on working, until the next message tells it that its session has expired. By then somebody else holds the lock."
      # Each pause catches the holder only by chance. Pausing those who ran meanwhile makes it likely.
      - {at: 7500ms, pause: kim, for: 4s}
      - {at: 11s, pause: [ann, bob], for: 4s}
      - {at: 14500ms, pause: kim, for: 4s}
      - {at: 18s, pause: [ann, bob], for: 4s}
      - {at: 21500ms, pause: kim, for: 4s}
      - {at: 25s, pause: [ann, bob], for: 4s}
      - {at: 28500ms, pause: kim, for: 4s}
      - {at: 32s, pause: [ann, bob], for: 4s}
      - {at: 35500ms, pause: kim, for: 4s}
      - {at: 39s, pause: [ann, bob], for: 4s}
      - {at: 42500ms, pause: kim, for: 4s}

expect:
  all:
    linearizable: any # the users ask for nothing but the lock
    happens:
      - {note: acquired, count: ">= 5", phrase: the lock changes hands}
  crash: {lock: holds}
  cut: {lock: holds}
  pause: {lock: violated}
