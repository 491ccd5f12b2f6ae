# failed: linearizable
# mutant: primarybackup-empty-disk-leads
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant primarybackup-empty-disk-leads.
name: primarybackup-empty-disk-leads
about: "a primary whose lost disk was replaced by an empty one leads again, with no data"
source: "Redis documentation, replication: Safety of replication when master has persistence turned off"
runs:
  primary:
    title: "the primary's disk is lost"
    protocol: primarybackup
    parameters:
      reads: confirmed
      replication: sync
      "snapshot_every": "2"
      takeover: timeout
      "takeover_after": "5"
      wait: all
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: writer, side: n1, timeout: 1s, at: n1, retry: [n2, n3]}
      - {name: near, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: far, side: n3, timeout: 3s, at: n3, retry: []}
    initial: {account: "0"}
    workload:
      script:
        - {at: 1s, client: writer, write: account, value: "100"}
        - {at: 2.2s, client: near, read: account}
      random: []
    timeline:
      - {at: 2s, disk: n1, lost: true}
      - {at: 2.1s, restart: n1}
    until: 2.251s
    deadline: 1s
    check: {}
expect:
  primary:
    epoch-established-once: holds
    linearizable: holds
    availability: {}
    waits: []
    happens: []
