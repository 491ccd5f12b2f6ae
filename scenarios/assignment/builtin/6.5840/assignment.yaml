title: The Raft lab of MIT's 6.5840
interface: "6.5840"
# The budgets keep `test` within two minutes on two cores, with the build and the shrinking of a failure.
stages:
  - {name: election, points: 25, scenario: election.yaml, mode: swarm, seeds: 30, budget: 8s}
  - {name: replication, points: 25, scenario: replication.yaml, mode: swarm, seeds: 50, budget: 28s}
  - {name: persistence, points: 25, scenario: persistence.yaml, mode: swarm, seeds: 30, budget: 16s}
  - {name: snapshots, points: 25, scenario: snapshots.yaml, mode: swarm, seeds: 40, budget: 26s}
