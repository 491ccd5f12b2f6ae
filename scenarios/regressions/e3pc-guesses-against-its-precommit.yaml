# seed: 1
#
# In a cohort of two, an abort needs both nodes, so a precommit proves that the outcome is commit.
# The participant used to accept the guess abort all the same, and half a transfer was applied.
name: e3pc-guesses-against-its-precommit
protocol: threepc
parameters: {ranges: "h,p", termination: e3pc, resolve: abort}
cluster: {nodes: 3, tick: 100ms}
links: {delay: 50ms}
clients: [{name: t, at: n3, timeout: 3s}]
initial: {ann: 100, zoe: 100}
workload: {script: [{at: 2s, client: t, transfer: {from: ann, to: zoe, amount: 30}}]}
timeline:
  - {on: {note: precommit, node: n1}, crash: n3, keep: all}
  - {at: 15s, restart: n3}
until: 30s
