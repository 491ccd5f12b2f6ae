# failed: bounded-cost
# seed: 400773
#
# The primary answered no reads, and the backup kept every probe that its server made meanwhile.
name: primarybackup-keeps-every-unanswered-probe
title: A backup keeps only a few unanswered probes
about: The reads that wait at a backup must not grow with the time for which the primary is blocked.
runs:
  main:
    protocol: zookeeper-primarybackup
    parameters:
      addServers: no
      containerInterval: "1"
      copyAwaited: no
      "empty_disk": ask
      enforceQuota: no
      fuzzActions: none
      fuzzFeatures: "read-only,ephemeral,move,reconnect,expire,close,acl,watch,login"
      fuzzRate: "1"
      maxSessionTimeout: "40"
      minVoters: "2"
      readOnly: yes
      reads: confirmed
      reconfigure: no
      replication: sync
      requestBudget: "200"
      resize: no
      servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181,server.4=s4:2888:3888;s4:2181,server.5=s5:2888:3888;s5:2181,server.6=s6:2888:3888;s6:2181,server.7=s7:2888:3888;s7:2181,server.8=s8:2888:3888;s8:2181,server.9=s9:2888:3888;s9:2181"
      "snapshot_every": "2"
      takeover: off
      "takeover_after": "3"
      wait: all
    applications: {fuzzer: [fuzzer1, fuzzer2, fuzzer3]}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      members: [n1, n2, n3, n4, n5]
      tick: 50ms
      disk: {latency: {uniform: [187µs, 5.625ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 250ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [437µs, 13.125ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: []}
      - {name: c2, side: n2, timeout: 2s, at: n2, retry: []}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: []}
      - {name: c4, side: n4, timeout: 2s, at: n4, retry: []}
      - {name: c5, side: n5, timeout: 2s, at: n5, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 839.671ms, within: 500ms, pause: leader, for: 24.660329s}
    until: 60s
    max-steps: 3735200
    deadline: 250ms
    check: {}
expect:
  main: {bounded-cost: holds}
