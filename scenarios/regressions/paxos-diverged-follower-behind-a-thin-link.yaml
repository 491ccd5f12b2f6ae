# failed: convergence
# seed: 1
#
# n3 gave up each snapshot before its first part had crossed the link.
name: paxos-diverged-follower-behind-a-thin-link
title: A follower whose log has diverged fetches a snapshot at 100 KB/s
about: It must wait for a part as long as any other follower does.
runs:
  main:
    protocol: paxos
    parameters: {snapshot: "1000"}
    cluster: {nodes: [n1, n2, n3], tick: 50ms}
    clients: [{name: c1, at: n1, side: n1}, {name: c3, at: n3, side: n3}]
    links: {bandwidth: 100KB/s}
    workload:
      random: [{from: 8s, until: 25s, rate: 4/s, keys: 200, size: 3000, clients: [c1], mix: {write: 1}}]
      script:
       - {at: 5s, client: c3, write: k, value: a}
       - {at: 10s, client: c1, write: k, value: b}
       - {at: 88s, client: c3, read: k}
       - {at: 89s, client: c1, read: k}
    timeline:
      - {at: 2s, crash: n1, for: 5s}
      - {at: 2s, crash: n2, for: 500ms}
      - {at: 2s, crash: n3, for: 500ms}
      - {at: 6s, partition: [[n3], [rest]], for: 22s}
      - {at: 6s, disk: n2, older: 4.1s, unnoticed: true}
      - {at: 7s, restart: n2}
    until: 90s
expect:
  main: {convergence: holds, linearizable: any, recovery: any, agreement: any, validity: any, one-value-a-ballot: any,
    p2c: any, promise: any, configuration: any, prefix: any, durability: any, epoch-established-once: any}
