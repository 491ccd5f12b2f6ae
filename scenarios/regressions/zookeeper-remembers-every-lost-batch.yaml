# seed: 652
#
# A server that is cut off from a leader which is never replaced submits its batch again and again.
# Each copy used to stay in its window of writes, which grew for as long as the partition lasted.
name: zookeeper-remembers-every-lost-batch
runs:
  main:
    protocol: bootstrap-zookeeper-primarybackup
    parameters:
      addServers: no
      containerInterval: "1"
      copyAwaited: no
      "empty_disk": ask
      enforceQuota: yes
      fuzzActions: none
      fuzzRate: "1"
      keptStarts: "2"
      maxSessionTimeout: "40"
      minVoters: "2"
      mistake: none
      operationsPerEntry: "2"
      readOnly: yes
      reads: confirmed
      reconfigure: no
      replication: sync
      requestBudget: "20"
      resize: no
      servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181,server.4=s4:2888:3888;s4:2181,server.5=s5:2888:3888;s5:2181,server.6=s6:2888:3888;s6:2181,server.7=s7:2888:3888;s7:2181,server.8=s8:2888:3888;s8:2181,server.9=s9:2888:3888;s9:2181"
      takeover: off
      "takeover_after": "3"
      wait: all
    applications: {fuzzer: [fuzzer1, fuzzer2, fuzzer3]}
    cluster:
      nodes: [n1, n2, n3]
      members: [n1, n2, n3]
      tick: 400ms
      disk: {latency: {uniform: [46µs, 1.406ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 8s
      dial-timeout: 400ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [109µs, 3.281ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 2s, at: n2, retry: []}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 5.064209s, partition: {cut: ["n1 -> n2", "n1 -> n3", "n2 -> n1", "n2 -> n3", "n3 -> n1", "n3 -> n2"]}, for: 8m30s}
    until: 14m
    max-steps: 5140000
    deadline: 2s
    check: {}
expect:
  main: {bounded-cost: holds, zookeeper-model: holds, availability: {}, waits: [], happens: []}
