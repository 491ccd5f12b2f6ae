# failed: rollback-detected
# mutant: bootstrap-ignores-lost-writes
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant bootstrap-ignores-lost-writes.
name: bootstrap-ignores-lost-writes
about: "a node compares only its incarnations with its peers' observations, and so misses a copy of its disk from the last incarnation"
source: "Microsoft: USN rollback in Active Directory after the restore of a virtual machine (KB 875495)"
runs:
  detected:
    title: "n3 is rolled back while its peers are up"
    protocol: bootstrap
    parameters: {}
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
      - {name: a, side: n1, timeout: 1s, at: n1, retry: [n2, n3]}
      - {name: b, side: n2, timeout: 1s, at: n2, retry: [n3, n1]}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 4.166s, disk: n3, older: 3s}
      - {at: 5.166s, restart: n3}
    until: 5.18s
    deadline: 2s
    check: {}
expect: {detected: {rollback-detected: holds, availability: {}, waits: [], happens: []}}
