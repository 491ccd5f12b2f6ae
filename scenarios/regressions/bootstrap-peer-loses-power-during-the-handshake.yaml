# failed: liveness
# seed: 394
#
# n4 held all messages for n1 and sent nothing, so it never learned that the connection was gone. The file of n1 lacks n4.
name: bootstrap-peer-loses-power-during-the-handshake
runs:
  main:
    protocol: bootstrap-zab
    parameters:
      commitLogCount: "3"
      counterMax: "25"
      files: moving
      finalizeWait: 2ms
      keptStarts: "1"
      mistake: none
      reads: sync
      sessionTimeout: "5"
      snapChunk: "128"
      syncLimit: "2"
    cluster:
      nodes: [n1, n2, n3, n4]
      members: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [416µs, 12.5ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 600ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1.25ms, 12.5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n3, timeout: 175ms, at: n3, retry: []}
      - {name: c2, side: n4, timeout: 1.05s, at: n4, retry: []}
      - {name: c3, side: n1, timeout: 350ms, at: n1, retry: []}
      - {name: c4, side: n2, timeout: 350ms, at: n2, retry: []}
      - {name: c5, side: n3, timeout: 1.05s, at: n3, retry: []}
      - {name: c6, side: n4, timeout: 87.5ms, at: n4, retry: []}
      - {name: probe1, side: n1, timeout: 700ms, at: n1, retry: []}
      - {name: probe2, side: n2, timeout: 700ms, at: n2, retry: []}
      - {name: probe3, side: n3, timeout: 700ms, at: n3, retry: []}
      - {name: probe4, side: n4, timeout: 700ms, at: n4, retry: []}
    initial: {}
    workload: {script: [{at: 5s, client: probe4, write: x, value: v}], random: []}
    timeline:
      - {at: 0s, reconfigure: {add: [a-spare], remove: [a-follower], min-members: 3}}
      - {at: 83.853ms, hold: {cut: ["n1 -> n2", "n4 -> n2", "n3 -> n2"]}, for: 563.397ms}
      - {at: 106ms, crash: n3, keep: all, torn: false, power: false, for: 15.049ms}
      - {at: 305.8ms, crash: n1, keep: all, torn: false, power: false, for: 35.23ms}
      - {at: 460.249ms, crash: n1, keep: all, torn: false, power: true, for: 13.722ms}
      - {at: 748.931ms, within: 157.069ms, lead: n1}
    until: 18.976s
    max-steps: 513760
    deadline: 150ms
    liveness: {within: 18s}
    check: {}
expect: {main: {availability: {}, waits: [], happens: []}}
