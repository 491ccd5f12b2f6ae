# failed: linearizable
# mutant: primarybackup-old-answer-counts
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant primarybackup-old-answer-counts.
name: primarybackup-old-answer-counts
about: "a primary counts an acknowledgement from an earlier term, for entries that the backup has since discarded"
source: "Liskov and Cowling: Viewstamped Replication Revisited, 2012, section 4.1, where only messages of the present view are processed"
runs:
  main:
    protocol: primarybackup
    parameters:
      reads: confirmed
      replication: sync
      takeover: timeout
      "takeover_after": "2"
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
      - {name: writer, side: n1, timeout: 5s, at: n1, retry: []}
      - {name: reader, side: n2, timeout: 1s, at: n2, retry: []}
    initial: {account: "0"}
    workload:
      script:
        - {at: 725ms, client: writer, write: account, value: "200"}
        - {at: 5.05s, client: reader, read: account}
      random: []
    timeline:
      - {at: 625ms, partition: [[n3], [rest]], for: 1.4s}
      - {at: 625ms, links: {delay: {constant: 3.5s}}, between: ["n2 -> n1"], for: 2.9s}
      - {at: 1.925s, links: {delay: {constant: 600ms}}, between: ["n1 -> n3"], for: 600ms}
      - {at: 2.375s, partition: [[n3], [rest]], for: 1.25s}
      - {at: 4.525s, crash: n1, keep: all, torn: false, power: false}
    until: 5.063s
    deadline: 1s
    check: {}
expect: {main: {linearizable: holds, availability: {}, waits: [], happens: []}}
