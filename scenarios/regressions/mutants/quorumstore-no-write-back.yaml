# failed: linearizable
# mutant: quorumstore-no-write-back
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant quorumstore-no-write-back.
name: quorumstore-no-write-back
about: "a read is answered before W replicas have the value returned"
source: "Dynamo-style stores with R+W > N, taken for linearizable; Attiya, Bar-Noy, Dolev (1995) say why they are not"
runs:
  with-write-back:
    title: "a read first stores its result on two replicas, and no read goes back in time"
    protocol: quorumstore
    parameters: {conflicts: logical, n: "3", r: "2", "sync_every": "2", w: "2", writeback: on}
    cluster: {nodes: [n1, n2, n3], tick: 1s, disk: {latency: {constant: 1ms}}, clocks: {}}
    links:
      kind: datagram
      between:
        - {from: n2, to: n3, delay: {constant: 1ms}, loss: 0ppm, duplicate: 0ppm, reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}, corrupt: 0ppm, bandwidth: 0}
        - {from: n3, to: n2, delay: {constant: 1ms}, loss: 0ppm, duplicate: 0ppm, reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}, corrupt: 0ppm, bandwidth: 0}
      stream-timeout: 5s
      dial-timeout: 1s
      client-delay: {constant: 200µs}
      client-loss: 0ppm
      delay: {constant: 20ms}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: writer, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: first, side: n1, timeout: 3s, at: n1, retry: []}
      - {name: second, side: n3, timeout: 3s, at: n3, retry: []}
    initial: {V: old}
    workload:
      script:
        - {at: 1s, client: writer, write: V, value: new}
        - {at: 1.1s, client: first, read: V}
        - {at: 1.15s, client: second, read: V}
      random: []
    timeline:
      - {at: 1.03s, links: {delay: {constant: 2s}}, between: ["n1 -> n2", "n1 -> n3"], for: 40ms}
    until: 1.153s
    deadline: 2s
    check: {}
expect: {with-write-back: {linearizable: holds, availability: {}, waits: [], happens: []}}
