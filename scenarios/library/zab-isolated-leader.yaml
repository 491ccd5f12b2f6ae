name: zab-isolated-leader
title: "Zab: two nodes believe that they lead"
about: |
  A partition cuts the leader off. Its clock runs slow, so it notices later than the
  others, who elect a new leader. For a while there are two leaders, and clients talk to
  both.
conclusion: >-
  A leader that has been replaced cannot commit a write, but it can still answer a read
  with an old value.
source: Junqueira, Reed and Serafini, Zab (DSN 2011), section IV; Hunt et al., ZooKeeper (USENIX ATC 2010), section 4.4; ZOOKEEPER-1675
code:
  - protocols/zab/broadcast.go Node.commit
  - protocols/zab/role.go Node.leaderOnTick
  - protocols/zab/synchronization.go Trunc.handleAtLearner
  - protocols/zab/read.go Node.onRead

protocol: zab
cluster: {nodes: 3, tick: 200ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms, stream-timeout: 1400ms}
clients: [{name: ann, at: n3, timeout: 1s}, {name: bob, at: n2}]
until: 3s
swarm: {faults: [crash, partition], from: 100ms, until: 2s}

runs:
  write:
    title: "a write at the old leader"
    parameters: {finalizeWait: 20ms, syncLimit: 3}
    workload:
      script:
        - {at: 200ms, client: ann, write: x, value: A}
        - {at: 1200ms, client: bob, write: x, value: B}
        - {at: 1300ms, client: ann, write: x, value: C}
        - {at: 2900ms, client: bob, read: x}
    timeline:
      - {at: 250ms, clock: n3, drift: -50%}
      - {at: 250ms, partition: {isolate: n3}}
      - say: "All nodes have committed x=A. Now the leader, n3, is cut off from the other two."
        state: {n3: {role: leader, log: [A], committed: 1}, n1: {committed: 1}, n2: {committed: 1}}
      - on: {receive: Commit, node: n1, with: {Zxid: "2:1"}}
        say: "n1 and n2 have timed out, elected n2 for epoch 2, and committed bob's x=B. n3 still believes that it leads, in epoch 1."
        state: {n2: {role: leader, term: 2, log: [A, B], committed: 2}, n3: {role: leader, term: 1}}
      - on: {invoke: ann}
        ask: "ann asks n3 to write x=C. What happens?"
        choices:
          - text: "n3 commits it, and the two sides disagree"
            why: "Being the leader is not enough: every commit needs a majority."
          - text: "n3 logs it, but never commits it"
            correct: true
            why: "n3 needs one more ACK, and both other nodes have promised to ignore epoch 1."
          - text: "n3 commits it once the partition heals"
            why: "By then the others are in epoch 2, and take no proposal from epoch 1."
      - on: {note: role, node: n3, text: looking}
        say: "n3 has logged x=C as 1:2, but no ACK has come. Having heard from no majority for too long, it stops leading."
        never: [{receive: Ack, node: n3}]
        state: {n3: {role: looking, log: [A, C], committed: 1}}
      - {at: 2s, heal: all}
      - on: {receive: UpToDate, node: n3}
        say: "The partition has healed. n3 follows n2, which has made it truncate x=C and sent it x=B. Two leaders did no harm, because only one had a majority."
        shows: [{truncate: n3}]
        never: [{return: ann, outcome: ok}]
        state: {n3: {role: follower, log: [A, B], committed: 2}}
  read:
    title: "a read at the old leader"
    parameters: {finalizeWait: 20ms, syncLimit: 3, reads: local}
    workload:
      script:
        - {at: 200ms, client: ann, write: x, value: A}
        - {at: 1200ms, client: bob, write: x, value: B}
        - {at: 1300ms, client: ann, read: x}
    timeline:
      - {at: 250ms, clock: n3, drift: -50%}
      - {at: 250ms, partition: {isolate: n3}}
      - on: {invoke: ann, operation: read}
        ask: "The same partition, and again bob's x=B is committed. This time ann reads x at n3. As in ZooKeeper, a read is not broadcast. What does she get?"
        shows: [{return: bob, outcome: ok}]
        state: {n3: {role: leader, log: [A]}, n2: {role: leader, log: [A, B], committed: 2}}
        choices:
          - text: "A"
            correct: true
            why: "n3 answers from its own copy, and asks nobody."
          - text: "B"
            why: "No message about B can reach n3."
          - text: "An error"
            why: "n3 does not know yet that anything is wrong."
      - on: {return: ann, operation: read, value: A}
        say: "ann reads A, although the write of B had finished: a stale read. ZooKeeper keeps writes in order, but its reads may lag."
      - say: "ZooKeeper's sync makes a node catch up with its leader before a read. That does not help here, since n3 takes itself for the leader (ZOOKEEPER-1675). This simulator's sync is stricter: the leader first asks a majority."
        explains: true

expect:
  all:
    linearizable: holds
    happens: [{fault: partition}, {note: leading, node: n2, during: partition}]
  write:
    happens: [{note: synchronized, node: n3, text: TRUNC+DIFF}]
  read:
    linearizable: violated
