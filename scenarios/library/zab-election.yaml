name: zab-election
title: "Zab: election and discovery"
about: |
  The leader crashes, and the two other nodes have different logs. Before they accept
  writes again, they must pick a leader (election), agree on a new epoch (discovery) and
  make their logs equal (synchronization). This lesson shows the first two steps.
conclusion: >-
  The node with the newest history wins the election, so committed writes survive a
  leader's crash.
source: Junqueira, Reed and Serafini, Zab (DSN 2011), section IV, phase 1; Medeiros, ZooKeeper's atomic broadcast protocol (2012), section 4
code:
  - protocols/zab/election.go Vote.isBetterThan
  - protocols/zab/discovery.go Node.chooseEpoch
  - protocols/zab/discovery.go LeaderInfo.handle
  - protocols/zab/discovery.go AckEpoch.handleAtLeader
topics:
  Zab: "ZooKeeper's leader crashes, and nothing acknowledged is lost: the newest history wins the election."

protocol: zab
parameters: {finalizeWait: 20ms}
# The run ends before the first heartbeat.
cluster: {nodes: 3, tick: 2s, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 1ms, dial-timeout: 10ms, stream-timeout: 50ms}
clients: [{name: ann, at: n3}, {name: bob, at: n2}]
workload:
  script:
    - {at: 200ms, client: ann, write: x, value: A}
    - {at: 300ms, client: ann, write: x, value: B}
    - {at: 700ms, client: bob, read: x}
timeline:
  - {at: 250ms, crash: n2, keep: all}
  - on: {receive: Commit, node: n1, with: {Zxid: "1:2"}}
    say: "n3 leads epoch 1. All three nodes logged x=A as 1:1. Then n2 crashed, and n3 and n1 committed x=B as 1:2 without it."
    shows: [{crash: n2}]
    state: {n3: {role: leader, term: 1, log: [A, B], committed: 2}, n1: {log: [A, B], committed: 2}}
  - {at: 400ms, crash: n3, keep: all}
  - {at: 408ms, restart: n2}
  - on: {send: Notification, from: n1, to: n2, with: {Vote.Leader: n1}}
    say: "Now n3 crashes, and n2 restarts. A node without a leader is \"looking\". It votes for itself, in a Notification that carries its ID, its epoch and the last zxid in its log."
    shows: [{crash: n3}, {restart: n2}, {send: Notification, from: n2, with: {Vote.Leader: n2, Vote.Zxid: "1:1"}}]
    state: {n1: {role: looking}, n2: {role: looking}}
  - ask: "n1's log ends at 1:2, and n2's at 1:1. Who becomes the leader?"
    state: {n1: {log: [A, B]}, n2: {log: [A]}}
    choices:
      - text: "n1"
        correct: true
        why: "The most recent log wins. n2 lacks x=B, which is committed and must survive."
      - text: "n2"
        why: "n2 has the higher ID, but that only breaks ties. As the leader, it would erase the committed x=B."
      - text: "Nobody, until n3 is back"
        why: "Two of three nodes are a majority, and that is all an election needs."
  - on: {send: Notification, from: n2, with: {Vote.Leader: n1}}
    say: "Votes are compared by epoch, then by last zxid, then by ID. n2 receives n1's vote, sees that 1:2 beats its own 1:1, and changes its vote to n1."
    shows: [{receive: Notification, node: n2, with: {Vote.Leader: n1, Vote.Zxid: "1:2"}}]
  - on: {send: FollowerInfo, from: n2, to: n1, with: {AcceptedEpoch: 1}}
    say: "A majority votes for n1, but n1 may not propose anything yet. Discovery begins: n2 sends FOLLOWERINFO with the highest epoch that it has ever promised to follow, 1."
    state: {n2: {role: follower}}
  - on: {send: LeaderInfo, from: n1, with: {Epoch: 2}}
    say: "n1 now knows the epochs of a majority: n2's and its own. It adds one to the highest, and sends LEADERINFO with the new epoch, 2."
    shows: [{receive: FollowerInfo, node: n1}]
  - on: {send: AckEpoch, from: n2, with: {CurrentEpoch: 1, LastZxid: "1:1"}}
    say: "n2 promises, on disk, never to follow an epoch below 2. Its ACKEPOCH carries the epoch of its log and its last zxid, 1:1. With a majority bound by this promise, a leader of epoch 1 can commit nothing more."
    shows: [{fsync: n2}]
  - on: {receive: AckEpoch, node: n1}
    say: "n1 checks that no log in this majority is more recent than its own. (In the Zab paper, the leader would fetch such a log.) So n1 has every committed write, and discovery is over. It sends n2 the missing write."
    shows: [{send: Propose, to: n2, with: {Transaction: "1:2"}}]
  - on: {receive: UpToDate, node: n2}
    say: "The logs are equal, and n1 leads epoch 2. Its first write will be 2:1. The committed x=B has survived the crash."
    state: {n1: {role: leader, term: 2, log: [A, B]}, n2: {term: 2, log: [A, B], committed: 2}}
until: 900ms
swarm: {faults: [crash, partition], from: 100ms, until: 700ms, every: [50ms, 200ms], last: [20ms, 200ms]}

expect:
  all:
    linearizable: holds
    happens:
      - {operation: write, outcome: ok, count: 2}
      - {note: leading, node: n1}
      - {operation: read, client: bob, value: B}
