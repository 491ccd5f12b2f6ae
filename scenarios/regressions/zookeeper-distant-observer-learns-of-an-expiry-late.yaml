# seed: 1
#
# An observer lags behind the leader. The check of session expiry used to require that every server
# had applied the expiry by the deadline.
name: zookeeper-distant-observer-learns-of-an-expiry-late
title: A session ends when the leader commits its expiry
source: sweep zookeeper
protocol: zookeeper
parameters: {initLimit: "300", syncLimit: "150"}
applications: {web: [ann]}
cluster: {nodes: 2, members: 1, tick: 100ms}
links: {between: [{from: n1, to: n2, delay: 5s}]}
timeline: [{at: 30s, crash: ann, power: true}]
until: 40s
expect:
  all: {session-expiry: holds, linearizable: any}
