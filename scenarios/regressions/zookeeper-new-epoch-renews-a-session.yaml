# seed: 1
#
# Zab runs out of zxids after a client has crashed, and begins a new epoch without any fault. The
# check of session expiry did not allow for the full timeout that a new leader gives each session.
name: zookeeper-new-epoch-renews-a-session
title: A new leader restarts the timeout of a crashed client's session
source: sweep zookeeper
protocol: zookeeper
parameters: {counterMax: "30", minSessionTimeout: "100", hold: "5"}
applications: {web: [ann], lock: [bob]}
cluster: {nodes: 3, tick: 100ms}
timeline: [{at: 1s, crash: ann, power: true}, {at: 14s, crash: bob, power: true}]
until: 35s
expect:
  all: {session-expiry: holds, linearizable: any}
