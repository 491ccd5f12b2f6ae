# failed: bounded-cost
# seed: 400423
#
# The new primary waited for the old one, and kept every probe that the other backups sent meanwhile.
name: primarybackup-defers-every-probe
title: A recovering primary keeps one probe of each backup
about: The queue of a new primary must not grow with the time for which it waits for a backup.
runs:
  main:
    protocol: zookeeper-primarybackup
    parameters:
      addServers: no
      containerInterval: "4"
      copyAwaited: no
      "empty_disk": ask
      enforceQuota: yes
      fuzzActions: none
      fuzzRate: "1"
      maxSessionTimeout: "20"
      minVoters: "1"
      readOnly: no
      reads: confirmed
      reconfigure: no
      replication: sync
      requestBudget: "200"
      resize: no
      servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181,server.4=s4:2888:3888;s4:2181,server.5=s5:2888:3888;s5:2181,server.6=s6:2888:3888;s6:2181,server.7=s7:2888:3888;s7:2181,server.8=s8:2888:3888;s8:2181,server.9=s9:2888:3888;s9:2181"
      "snapshot_every": "1"
      takeover: timeout
      "takeover_after": "5"
      wait: all
    applications: {fuzzer: [fuzzer1, fuzzer2, fuzzer3, fuzzer4]}
    cluster:
      nodes: [n1, n2, n3, n4]
      members: [n1, n2, n3, n4]
      tick: 50ms
      disk: {latency: {uniform: [8.437ms, 16.875ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 250ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [937µs, 1.875ms]}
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
    initial: {}
    workload: {script: [], random: []}
    timeline:
      - {at: 550.439ms, within: 500ms, crash: leader, keep: all, torn: false, power: false, for: 24.949561s}
    until: 50s
    max-steps: 3735200
    deadline: 250ms
    check: {}
expect:
  main: {bounded-cost: holds}
