# failed: ac1
# mutant: 2pc-empty-disk-presumes
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant 2pc-empty-disk-presumes.
name: 2pc-empty-disk-presumes
about: "a coordinator whose lost disk was replaced by an empty one presumes that what it had committed was aborted"
source: "presumed abort (Mohan, Lindsay and Obermarck, 1986) after the loss of the log"
runs:
  coordinator:
    title: "the coordinator loses its disk after it has committed"
    protocol: twopc
    parameters: {ranges: "h,p"}
    cluster:
      nodes: [North, South, Head]
      tick: 200ms
      disk: {latency: {constant: 1ms}}
      clocks: {}
    links:
      kind: datagram
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {constant: 50ms}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: ann, side: North, timeout: 3s, at: North, retry: []}
      - {name: bob, side: South, timeout: 3s, at: South, retry: []}
      - {name: clerk, side: Head, timeout: 3s, at: Head, retry: []}
    initial: {anna: "100", john: "100", paul: "100"}
    workload:
      script:
        - {at: 750ms, client: clerk, transfer: {from: anna, to: john, amount: 20}}
      random: []
    timeline:
      - {at: 870ms, partition: {cut: ["Head -> South"]}, for: 100ms}
      - {at: 930ms, disk: Head, lost: true}
      - {at: 1.05s, restart: Head}
    until: 2.086s
    deadline: 3s
    check: {}
expect:
  coordinator:
    ac1: holds
    in-doubt-locks: holds
    linearizable: holds
    availability: {}
    waits: []
    happens: []
