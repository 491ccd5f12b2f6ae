# seed: 100
#
# A server's clock is set back, and a client then asks it to change the members. The outcome does not
# arrive within the session timeout, so the server rightly closes the connection. The model measured
# that time from the start of the connection, which by the server's clock still lay in the future.
name: zookeeper-reconfig-times-out-after-a-clock-jump
title: A change of the members may time out after the clock was set back
source: sweep zookeeper-fuzz
protocol: zookeeper
applications: {fuzzer: [ann, bob, kim]}
parameters:
  maxSessionTimeout: 10
  reconfigure: "yes"
  fuzzFeatures: reconfigure
  servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181"
cluster: {nodes: [s1, s2, s3], tick: 100ms}
links: {delay: {uniform: [2ms, 30ms]}}
timeline:
  - {at: 1900ms, clock: s1, jump: -8s}
  - {at: 2s, pause: s1, for: 1500ms}
until: 3600ms
expect: {all: {zookeeper-model: holds, linearizable: any}}
