# failed: liveness
# seed: 1
#
# A false alarm: a sloppy quorum asks a fallback node only after an owner has been silent for some ticks. A client
# that gave up before that made its node seem to serve no reads.
name: quorumstore-client-gives-up-before-the-handoff
title: A client that gives up before the handoff says nothing about progress
about: An owner of the key is down. One client reads with a short timeout, and another writes with a long one.
protocol: quorumstore
parameters: {n: 2, r: 2, w: 1, sloppy: on, handoff_after: 3}
cluster: {nodes: 3, tick: 50ms}
clients:
  - {name: reader, at: n1, timeout: 100ms}
  - {name: writer, at: n1, timeout: 2s}
workload:
  random:
    - {clients: [reader], from: 1s, until: 19s, rate: 20/s, keys: 1, mix: {read: 1}}
    - {clients: [writer], from: 1s, until: 19s, rate: 1/s, keys: 1, mix: {write: 1}}
timeline:
  - {at: 500ms, crash: n3}
until: 20s
liveness: {within: 10s}
expect:
  all: {linearizable: any, liveness: holds}
