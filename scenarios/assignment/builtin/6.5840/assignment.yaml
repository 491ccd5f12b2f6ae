title: The Raft lab of MIT's 6.5840
interface: "6.5840"
# `test` has fewer seeds than `grade`, so that a student can run it often.
stages:
  - {name: election, points: 25, scenario: election.yaml, mode: swarm, seeds: 30, quick-seeds: 15}
  - {name: replication, points: 25, scenario: replication.yaml, mode: swarm, seeds: 50, quick-seeds: 20}
  - {name: persistence, points: 25, scenario: persistence.yaml, mode: swarm, seeds: 30, quick-seeds: 15}
  - {name: snapshots, points: 25, scenario: snapshots.yaml, mode: swarm, seeds: 40, quick-seeds: 15}
