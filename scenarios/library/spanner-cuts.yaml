name: spanner-cuts
title: Partitions cannot be ruled out, but they can be made rare and short
about: |
  Google says of Spanner, its worldwide database, that it is "effectively CA". It is CP:
  when the network is partitioned, a side without a majority stops. But Google owns the
  cables between its data centres, so partitions are rare and short. Users lose about

      partitions per hour x (length of a partition + time to fail over).

  Each run is one minute of service, with partitions of three seconds. They are far more
  frequent than in reality, so that their cost can be seen. Five nines (99.999%) leave five
  minutes a year.

  Today Spanner is sold as Google Cloud Spanner; CockroachDB, TiDB and YugabyteDB are
  built in the same way, and run on the networks of others.
source: Brewer, Spanner, TrueTime and the CAP Theorem (2017)

protocol: paxos
cluster: {nodes: [america, europe, asia]}
links: {delay: 20ms}
clients:
  - {name: user, count: 3, side: users, timeout: 200ms}
workload:
  random: {from: 2s, until: 62s, rate: 5/s, keys: 3}
until: 63s
deadline: 200ms

runs:
  one-cut:
    title: one partition in a minute
    timeline:
      # A link that is a little slower all the time: so availability counts the whole minute.
      - {at: 2s, links: {delay: 21ms}, between: [asia -> europe], for: 60s}
      - {at: 20s, partition: [[america], [europe], [asia]], for: 3s}
  two-cuts:
    title: twice as many partitions
    timeline:
      # A link that is a little slower all the time: so availability counts the whole minute.
      - {at: 2s, links: {delay: 21ms}, between: [asia -> europe], for: 60s}
      - {at: 20s, partition: [[america], [europe], [asia]], for: 3s}
      - {at: 40s, partition: [[america], [europe], [asia]], for: 3s}
  four-cuts:
    title: four times as many partitions
    timeline:
      # A link that is a little slower all the time: so availability counts the whole minute.
      - {at: 2s, links: {delay: 21ms}, between: [asia -> europe], for: 60s}
      - {at: 10s, partition: [[america], [europe], [asia]], for: 3s}
      - {at: 20s, partition: [[america], [europe], [asia]], for: 3s}
      - {at: 30s, partition: [[america], [europe], [asia]], for: 3s}
      - {at: 40s, partition: [[america], [europe], [asia]], for: 3s}

expect:
  all:
    linearizable: holds
    happens:
      - {lost: 0, phrase: no acknowledged write is lost}
  # Each partition costs its 3 s and about a quarter of a second for the election, of 60 s.
  # Now and then an election has to be repeated, which costs up to three seconds more.
  one-cut:
    availability: {users: "94% ± 5%"}
  two-cuts:
    availability: {users: "88% ± 5%"}
  four-cuts:
    availability: {users: "77% ± 7%"}
