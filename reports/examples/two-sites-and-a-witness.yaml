name: two-sites-and-a-witness
title: Two sites survive the loss of either only with a vote in a third place
about: The witness is an ordinary voter without clients. It stores the data too, and may become the leader.
protocol: raft
regions: {north: 2, south: 2, witness: 1}
round-trips: {north <-> south: 10ms, north <-> witness: 30ms, south <-> witness: 30ms}
clients: [{at: north, count: 2}, {at: south, count: 2}]
workload: {random: {from: 5s, rate: 2/s, keys: 10}}
runs:
  with-witness: {title: Raft with a witness}
  two-and-two: {title: Raft with 2 + 2 nodes, regions: {witness: 0}}
  three-and-two: {title: Raft with 3 + 2 nodes, regions: {north: 3, witness: 0}}
failures:
  north-cut-off: {at: 10s, partition: {isolate: north}, for: 10s}
  south-down: {at: 10s, crash: south, for: 10s}
targets: {write-latency: 100ms, outage: 5s, lost-writes: 0, consistency: linearizable}
