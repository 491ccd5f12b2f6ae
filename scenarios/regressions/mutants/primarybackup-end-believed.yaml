# failed: linearizable
# mutant: primarybackup-end-believed
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant primarybackup-end-believed.
name: primarybackup-end-believed
about: "a restarted node assumes that the end of its log is committed, although perhaps no other node has it"
source: "MySQL and MariaDB with semi-synchronous replication, MDEV-21117"
runs:
  given-up:
    title: "two of three nodes have a write, and it is discarded"
    protocol: primarybackup
    parameters:
      reads: confirmed
      replication: sync
      takeover: timeout
      "takeover_after": "5"
      wait: all
    cluster: {nodes: [n1, n2, n3], tick: 200ms, disk: {latency: {uniform: [1ms, 20ms]}}, clocks: {}}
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
      - {name: writer, side: n1, timeout: 500ms, at: n1, retry: []}
      - {name: reader, side: n2, timeout: 1s, at: n2, retry: []}
    initial: {account: "0"}
    workload:
      script:
        - {at: 1.1s, client: writer, write: account, value: "200"}
        - {at: 1.6s, client: reader, read: account}
        - {at: 2s, client: writer, read: account}
      random: []
    timeline:
      - {at: 1s, partition: [[n3], [rest]], for: 4s}
      - {at: 1.3s, crash: n2, keep: all, torn: false, power: false, for: 100ms}
    until: 2.054s
    deadline: 1s
    check: {}
expect: {given-up: {linearizable: holds, availability: {}, waits: [], happens: []}}
