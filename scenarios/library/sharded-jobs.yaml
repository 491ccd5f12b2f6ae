name: sharded-jobs
title: Four shards, three workers, and one that loses ZooKeeper
about: |
  ElasticJob divides a job into shards, and ZooKeeper records which worker has which.
  It is often claimed that ZooKeeper solves the problem of data
  consistency. It does for the data in ZooKeeper: a worker that is cut off from it loses
  its shards there. But the worker does not notice, finishes the shard it is working on,
  and writes to a database that it can still reach.
source: Apache ShardingSphere ElasticJob, issue 114; ZooKeeper, Recipes

protocol: zookeeper
parameters: {every: 20, takes: 6, job_timeout: 20, shards: 4}
applications: {job: [ann, bob, kim], outside: database}
cluster: {nodes: [z1, z2, z3], tick: 100ms}
links: {delay: {uniform: [1ms, 5ms]}}
timeline:
  - {at: 4400ms, partition: {cut: [ann <-> z1, ann <-> z2, ann <-> z3]}, for: 5s}
  - {at: 12400ms, partition: {cut: [bob <-> z1, bob <-> z2, bob <-> z3]}, for: 5s}
  - {at: 20400ms, partition: {cut: [kim <-> z1, kim <-> z2, kim <-> z3]}, for: 5s}
until: 40s
check: {from: 90ms, every: 1, shards: 1, ticks: 1, cuts: 0, fires: "poll,run,stale", hints: all, idle: 6, endings: 0} # one shard, due once; no worker would keep up with one every tick

runs:
  repeated:
    title: the database accepts every write
    # Elastic-Job, today ElasticJob 3: a worker that is cut off from ZooKeeper goes on, and its
    # shard is processed twice.
  fenced:
    title: the database accepts each shard of a run only once
    # It is enough if the database accepts each shard of a run only once.
    # ZooKeeper knows who has which shard, but the database must still make sure that it takes
    # effect only once.
    parameters: {once: on}

expect:
  all:
    linearizable: any
    happens: [{note: performed, count: ">= 50", phrase: shards are processed}]
  repeated: {job: violated}
  fenced: {job: holds}
