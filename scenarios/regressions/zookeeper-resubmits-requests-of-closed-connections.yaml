# failed: bounded-cost
# seed: 301862
#
# Each large message broke the link to the leader. After every election the server submitted its whole queue again,
# with the requests of all clients that had given up.
name: zookeeper-resubmits-requests-of-closed-connections
title: A server whose leader keeps changing drops the requests of closed connections
about: The queue of a server must not grow with the time for which its link to the leader loses large messages.
runs:
  main:
    protocol: zookeeper
    parameters:
      addServers: no
      commitLogCount: "0"
      containerInterval: "10"
      copyAwaited: no
      enforceQuota: no
      finalizeWait: 0s
      fuzzActions: "6:4 5:5 6:5 5:6 6:6 5:7 6:7 5:8 5:9 6:9 5:10 7:21 5:22 7:22 5:23 7:23 5:24 7:24 7:25 7:26 7:27 5:29 7:29 4:122"
      fuzzRate: "1"
      initLimit: "4"
      maxSessionTimeout: "40"
      minVoters: "2"
      operationsPerEntry: "1"
      readOnly: yes
      reads: sync
      reconfigure: yes
      requestBudget: "200"
      resize: no
      servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181,server.4=s4:2888:3888;s4:2181,server.5=s5:2888:3888;s5:2181,server.6=s6:2888:3888;s6:2181,server.7=s7:2888:3888;s7:2181,server.8=s8:2888:3888;s8:2181,server.9=s9:2888:3888;s9:2181"
      snapCount: "1"
      syncLimit: "2"
    applications: {fuzzer: [fuzzer1, fuzzer2, fuzzer3, fuzzer4]}
    cluster:
      nodes: [n1, n2, n3]
      members: [n1, n2, n3]
      tick: 50ms
      disk: {latency: {uniform: [312µs, 9.375ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 75ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [4.687ms, 9.375ms]}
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
      - {at: 484.1ms, within: 300ms, links: {mtu: 96}, between: ["n1 -> leader", "n2 -> leader", "n3 -> leader"], for: 14.8159s}
    until: 32s
    max-steps: 1769920
    deadline: 150ms
    check: {}
expect:
  main: {bounded-cost: holds}
