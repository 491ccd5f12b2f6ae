# failed: linearizable
# seed: 3437
#
# n3 acknowledged a write to n1, and discarded it when it followed n2. n2 then lost its disk, followed n1 again and
# acknowledged the write too. n1 counted both, and told the client that the write had succeeded.
name: primarybackup-counts-an-acknowledgement-that-was-discarded
title: A primary does not rely on old acknowledgements once a backup has lost its disk
about: An acknowledged write must survive, although a backup forgets the term in which it made another discard that write.
runs:
  main:
    protocol: primarybackup
    parameters:
      "empty_disk": ask
      reads: confirmed
      replication: sync
      takeover: timeout
      "takeover_after": "5"
      wait: all
    cluster:
      nodes: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [156µs, 1.562ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 250ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [52µs, 1.562ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n2, timeout: 275ms, at: n2, retry: [n3, n1]}
      - {name: c2, side: n3, timeout: 275ms, at: n3, retry: []}
      - {name: c3, side: n1, timeout: 375ms, at: n1, retry: [n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1, n1]}
      - {name: probe1, side: n1, timeout: 550ms, at: n1, retry: [n1, n1]}
      - {name: probe2, side: n2, timeout: 550ms, at: n2, retry: []}
      - {name: probe3, side: n3, timeout: 550ms, at: n3, retry: [n3, n3, n2]}
    initial: {}
    workload:
      script:
        - {at: 251.719484ms, client: c2, write: k1, value: 2.0.9}
        - {at: 252.573688ms, client: c3, write: k1, value: 3.0.8}
        - {at: 274.225847ms, client: c3, write: k1, value: 3.0.9}
        - {at: 278.746216ms, client: c2, read: k1}
        - {at: 303.408562ms, client: c2, read: k1}
        - {at: 455.397365ms, client: c2, write: k1, value: 2.0.15}
        - {at: 506.79842ms, client: c2, write: k1, value: 2.0.17}
        - {at: 548.56359ms, client: c2, read: k1}
      random: []
    timeline:
      - {at: 254.0074ms, hold: {cut: ["n1 -> n2", "n3 -> n2"]}, for: 787.817ms}
      - {at: 500ms, within: 810.208ms, partition: [[leader], [rest]], for: 537.817ms}
      - {at: 741.951ms, hold: [[n1], [rest]], for: 436.272ms}
      - {at: 1.077269s, within: 367.4ms, partition: [[leader], [rest]], for: 367.4ms}
      - {at: 1.077269s, disk: n2, older: 2.062235s, if-recoverable: true}
      - {at: 1.087687s, hold: [[n2], [rest]], for: 419.727ms}
      - {at: 1.094937s, restart: n2}
      - {at: 1.326079443s, hold: {cut: ["n3 -> n1", "n3 -> n2"]}, for: 640ms}
    until: 1.666s
    max-steps: 549760
    deadline: 250ms
    check: {}
expect:
  main: {linearizable: holds}
