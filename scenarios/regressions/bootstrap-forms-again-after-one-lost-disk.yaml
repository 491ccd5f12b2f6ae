# failed: linearizable
# seed: 180085
#
# The two nodes formed a new cluster, which served the lost key as if it had never been written.
name: bootstrap-forms-again-after-one-lost-disk
title: The only node that knows of the new cluster loses its disk
about: It must have acknowledged nothing by then, because no other node could tell that data is missing.
runs:
  main:
    protocol: bootstrap-threepc
    parameters:
      "commit_quorum": "0"
      keptStarts: "1"
      mistake: none
      ranges: hash
      termination: e3pc
      window: "512"
    cluster:
      nodes: [n1, n2]
      tick: 50ms
      disk: {latency: {uniform: [1.458ms, 43.75ms]}}
    links:
      kind: stream
      stream-timeout: 125ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      delay: {uniform: [625µs, 18.75ms]}
    clients:
      - {name: c1, side: n1, timeout: 375ms, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 187.5ms, at: n2, retry: [n1]}
      - {name: c3, side: n1, timeout: 375ms, at: n1, retry: [n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1]}
      - {name: c4, side: n2, timeout: 187.5ms, at: n2, retry: [n1]}
      - {name: c5, side: n1, timeout: 750ms, at: n1, retry: []}
      - {name: c6, side: n2, timeout: 375ms, at: n2, retry: [n2]}
      - {name: probe1, side: n1, timeout: 1.5s, at: n1, retry: [n2]}
      - {name: probe2, side: n2, timeout: 1.5s, at: n2, retry: []}
    workload:
      script:
        - {at: 294.822567ms, client: c5, write: k8, value: 5.0.3}
        - {at: 657.939034ms, client: probe1, read: k8}
    timeline:
      - {at: 129.907ms, partition: [[n2], [n1]], for: 228.062517ms}
      - {at: 503.828ms, disk: n1, lost: true}
      - {at: 518.604ms, restart: n1}
    until: 659ms
    deadline: 250ms
