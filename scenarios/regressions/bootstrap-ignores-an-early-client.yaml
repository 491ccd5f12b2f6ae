# failed: liveness
# seed: 1
#
# A real server closes such a connection. The simulated one dropped the request, so the client waited for its timeout.
name: bootstrap-ignores-an-early-client
title: Clients with long sessions connect before the cluster has formed
about: They must be refused, so that they try again.
protocol: bootstrap-zookeeper
parameters: {minSessionTimeout: 2000, maxSessionTimeout: 2000}
applications: {web: [web1]}
cluster: {nodes: 3, tick: 50ms, disk: {latency: 20ms}}
links: {delay: 1ms}
clients: [{name: c, at: web1, timeout: 100s}]
workload: {random: {from: 1s, rate: 1/s}}
liveness: {within: 10s}
until: 30s
