# failed: bounded-cost
# seed: 400161
#
# The primary could commit nothing. Its clients gave up and connected again, and it kept the request of each
# closed connection.
name: zookeeper-queues-requests-of-closed-connections
title: A server that cannot commit drops the requests of closed connections
about: The queue of a server must not grow with the time for which its writes are blocked.
runs:
  main:
    protocol: zookeeper-primarybackup
    parameters:
      addServers: no
      containerInterval: "10"
      copyAwaited: no
      "empty_disk": ask
      enforceQuota: no
      fuzzActions: none
      fuzzFeatures: "reconfigure,invalid,pipeline,reconnect,sync"
      fuzzRate: "1"
      maxSessionTimeout: "40"
      minVoters: "2"
      operationsPerEntry: "1"
      readOnly: yes
      reads: confirmed
      reconfigure: no
      replication: sync
      resize: no
      servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181,server.4=s4:2888:3888;s4:2181,server.5=s5:2888:3888;s5:2181,server.6=s6:2888:3888;s6:2181,server.7=s7:2888:3888;s7:2181,server.8=s8:2888:3888;s8:2181,server.9=s9:2888:3888;s9:2181"
      "snapshot_every": "2"
      takeover: off
      "takeover_after": "5"
      wait: all
    applications: {fuzzer: [fuzzer1, fuzzer2]}
    cluster:
      nodes: [n1, n2, n3]
      members: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [4.218ms, 8.437ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [93µs, 937µs]}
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
      - {at: 598.09ms, within: 500ms, partition: {cut: [n1 <-> n2, n1 <-> n3, n2 <-> n3]}, for: 24.90191s}
    until: 60s
    max-steps: 1520000
    deadline: 250ms
    check: {}
expect:
  main: {bounded-cost: holds}
