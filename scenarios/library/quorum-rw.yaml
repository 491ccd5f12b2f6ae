name: quorum-rw
title: "R + W > N: what overlapping quorums promise, and what they do not"
about: |
  There are three replicas; a write is done when W have it, a read when R have answered.
  If R + W > N, every read meets the last completed write, and many take that for strong
  consistency. But a write in progress is neither done nor undone: one reader may see it
  and the next one may not. Only if a reader writes back what it read, before it
  answers, do the replicas look like a single copy. And with R = W = 1 a read may even
  miss a completed write.
source: Attiya, Bar-Noy and Dolev (1995); Lamport, On Interprocess Communication (1986); DeCandia et al., Dynamo (2007)

protocol: quorumstore
parameters: {n: 3, r: 2, w: 2, conflicts: logical, read_repair: off, sync_every: 2}

cluster:
  nodes: 3
  tick: 1s
  disk: {latency: {constant: 1ms}}
links:
  # n1 is far from the other two, which are close together.
  delay: 20ms
  between:
    - {from: n2, to: n3, delay: 1ms}
    - {from: n3, to: n2, delay: 1ms}
  client-delay: 200us
clients:
  - {name: writer, at: n1, timeout: 3s}
  - {name: first, at: n1, timeout: 3s}
  - {name: second, at: n3, timeout: 3s}
initial: {V: old}
workload:
  script:
    - {at: 1s, client: writer, write: V, value: new}
    - {at: 1100ms, client: first, read: V}
    - {at: 1150ms, client: second, read: V}
    - {at: 4s, client: second, read: V}
  # Later, for sweeps: the clients go on with other keys.
  random:
    - {from: 6s, until: 24s, rate: 5/s, keys: 2}
    - {from: 24s, until: 34s, rate: 2/s, keys: 2, mix: {read: 1}}
# A client that could not ask has a queue by then: it needs time until all is quiet.
until: 70s
deadline: 2s
liveness: {within: 10s}
swarm: {faults: [partition, crash, pause, slow, clock, disk, links], from: 7s, until: 24s, nodes: 5}

timeline:
  # The stores leave n1 at 1.04s: they alone are late.
  - {at: 1030ms, links: {delay: 2s}, between: [n1 -> n2, n1 -> n3], for: 40ms}

runs:
  without-write-back:
    title: a read returns what two replicas say, and the next read goes back in time
    parameters: {writeback: off}

  with-write-back:
    title: a read first stores its result on two replicas, and no read goes back in time
    parameters: {writeback: on}

  one-and-one:
    # Its version numbers are those that one replica knows of: a write may even lose against
    # an older one, and be lost.
    title: R = W = 1, and a read misses a completed write
    parameters: {r: 1, w: 1, writeback: off}
    timeline:
      - {at: 900ms, links: {delay: 2s}, between: [n1 -> n2, n1 -> n3], for: 140ms}

expect:
  all:
    convergence: holds
    # A client that stays with one replica does not notice.
    read-your-writes: any
    monotonic-reads: any
    happens:
      - {operation: read, client: first, value: new, outcome: ok, phrase: the first reader reads new}
      - {operation: write, client: writer, value: new, outcome: ok, phrase: the write is done in the end}
      - {operation: read, client: second, value: new, outcome: ok, phrase: the second reader reads new later}
  without-write-back:
    linearizable: violated
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
      - {operation: read, client: second, value: old, outcome: ok, phrase: the second reader reads old after the first has read new}
  with-write-back:
    linearizable: holds
    read-your-writes: holds
    monotonic-reads: holds
    monotonic-writes: holds
    writes-follow-reads: holds
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
      - {operation: read, client: second, value: old, count: "<= 1", phrase: the second reader reads old only while the first has no answer}
  one-and-one:
    linearizable: violated
    happens:
      - {operation: read, client: second, value: old, outcome: ok, phrase: the second reader reads old after the write was done}
