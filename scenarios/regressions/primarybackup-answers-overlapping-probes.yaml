# seed: 1
#
# A ZooKeeper server probes its leader at every tick, by a read without a session. A backup used to
# keep only the latest such read. If a round trip took longer than a tick, it answered none, and the
# server disconnected its clients after a third of their session timeout.
name: primarybackup-answers-overlapping-probes
title: A round trip to the primary takes longer than a tick
about: The clients of a healthy backup must stay connected.
source: sweep zookeeper-primarybackup
protocol: zookeeper-primarybackup
parameters: {replication: sync, minSessionTimeout: "60"}
applications: {web: [ann, bob, kim]}
cluster: {nodes: 3, tick: 50ms}
links: {delay: 40ms}
until: 6s
expect:
  all: {liveness: holds}
