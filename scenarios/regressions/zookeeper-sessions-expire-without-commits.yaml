# failed: bounded-cost
# seed: 210
#
# Partitions keep the primary from committing, so one session after another waits for its expiry. That was taken
# for a leak, although there can be no more of them than the tree has sessions.
name: zookeeper-sessions-expire-without-commits
title: Sessions time out while the primary cannot commit
about: The sessions that wait for their expiry are data, and no leak.
runs:
  main:
    protocol: bootstrap-zookeeper-primarybackup
    parameters:
      addServers: no
      containerInterval: "1"
      copyAwaited: no
      "empty_disk": ask
      enforceQuota: no
      fuzzFeatures: "multi,ephemeral,sequential,container,ttl,large,quota,close,list"
      fuzzRate: "1"
      keptStarts: "2"
      maxSessionTimeout: "20"
      minVoters: "1"
      mistake: none
      operationsPerEntry: "2"
      readOnly: yes
      reads: confirmed
      reconfigure: no
      replication: sync
      requestBudget: "200000"
      resize: no
      servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181,server.4=s4:2888:3888;s4:2181,server.5=s5:2888:3888;s5:2181,server.6=s6:2888:3888;s6:2181,server.7=s7:2888:3888;s7:2181,server.8=s8:2888:3888;s8:2181,server.9=s9:2888:3888;s9:2181"
      "snapshot_every": "3"
      takeover: off
      "takeover_after": "2"
      treeQuota: "2500"
      wait: all
    applications: {fuzzer: [fuzzer1, fuzzer2, fuzzer3]}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      members: [n1, n2, n3, n4, n5]
      tick: 50ms
      disk: {latency: {uniform: [78µs, 2.343ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 10000ppm
      delay: {uniform: [234µs, 2.343ms]}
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
      - {at: 750.16575ms, heal: all}
      - {at: 750.16575ms, heal: all}
      - {at: 1.692301s, partition: [[n1, n2], [rest]], for: 791.463ms}
      - {at: 2.0615s, heal: all}
      - {at: 2.483764s, within: 407.408ms, partition: [[leader, n2], [rest]], for: 407.408ms}
      - {at: 2.891172s, partition: [[n5, n4], [rest]], for: 888.286ms}
      - {at: 3.779458s, within: 423.687ms, partition: [[leader, n5], [rest]], for: 423.687ms}
      - {at: 4.203145s, within: 321.274ms, partition: [[leader, n4], [rest]], for: 321.274ms}
      - {at: 4.524419s, within: 667.368ms, partition: [[leader, n3], [rest]], for: 667.368ms}
      - {at: 5.191787s, within: 489.185ms, partition: [[leader, n2], [rest]], for: 489.185ms}
      - {at: 5.680972s, within: 430.756ms, partition: [[leader, n1], [rest]], for: 430.756ms}
      - {at: 6.111728s, partition: [[n2], [rest]], for: 142.946ms}
      - {at: 6.254674s, within: 967.936ms, partition: [[leader, n1], [rest]], for: 967.936ms}
      - {at: 7.22261s, within: 374.5ms, partition: [[leader, n4], [rest]], for: 374.5ms}
      - {at: 7.59711s, partition: [[n2, n4], [rest]], for: 182.464ms}
      - {at: 7.779574s, within: 828.957ms, partition: [[leader, n1], [rest]], for: 828.957ms}
      - {at: 8.608531s, partition: [[n3, n2], [rest]], for: 180.221ms}
      - {at: 8.788752s, partition: [[n3, n2], [rest]], for: 219.574ms}
      - {at: 9.008326s, partition: [[n5, n2], [rest]], for: 355.779ms}
      - {at: 9.364105s, partition: [[n3, n4], [rest]], for: 649.857ms}
      - {at: 10.013962s, partition: [[n5, n3], [rest]], for: 516.896ms}
      - {at: 10.530858s, partition: [[n4, n5], [rest]], for: 218.267ms}
      - {at: 10.749125s, within: 381.878ms, partition: [[leader, n1], [rest]], for: 381.878ms}
      - {at: 11.131003s, within: 414.689ms, partition: [[leader, n5], [rest]], for: 414.689ms}
      - {at: 11.545692s, within: 472.036ms, partition: [[leader, n4], [rest]], for: 472.036ms}
      - {at: 12.017728s, partition: [[n2, n4], [rest]], for: 190.279ms}
      - {at: 12.208007s, within: 988.234ms, partition: [[leader, n1], [rest]], for: 988.234ms}
      - {at: 13.196241s, within: 950.232ms, partition: [[leader, n4], [rest]], for: 950.232ms}
      - {at: 14.146473s, within: 503.473ms, partition: [[leader, n5], [rest]], for: 503.473ms}
      - {at: 14.649946s, partition: [[n3], [rest]], for: 850.376ms}
      - {at: 15.500322s, partition: [[n3, n1], [rest]], for: 381.623ms}
      - {at: 15.881945s, partition: [[n3, n1], [rest]], for: 599.77ms}
      - {at: 16.481715s, partition: [[n4, n2], [rest]], for: 234.371ms}
      - {at: 16.716086s, partition: [[n2, n5], [rest]], for: 955.573ms}
      - {at: 17.671659s, within: 362.694ms, partition: [[leader, n1], [rest]], for: 362.694ms}
      - {at: 18.034353s, partition: [[n1, n2], [rest]], for: 598.119ms}
      - {at: 18.632472s, partition: [[n5], [rest]], for: 986.119ms}
      - {at: 19.618591s, within: 387.741ms, partition: [[leader, n1], [rest]], for: 387.741ms}
      - {at: 20.006332s, partition: [[n4, n1], [rest]], for: 737.911ms}
      - {at: 20.744243s, within: 716.391ms, partition: [[leader, n1], [rest]], for: 716.391ms}
      - {at: 21.460634s, within: 137.4ms, partition: [[leader, n1], [rest]], for: 137.4ms}
      - {at: 21.598034s, within: 276.252ms, partition: [[leader, n5], [rest]], for: 276.252ms}
      - {at: 21.874286s, partition: [[n3], [rest]], for: 622.489ms}
      - {at: 22.496775s, partition: [[n1, n4], [rest]], for: 758.18ms}
      - {at: 23.254955s, partition: [[n2, n4], [rest]], for: 199.638ms}
      - {at: 23.454593s, within: 264.759ms, partition: [[leader, n3], [rest]], for: 264.759ms}
      - {at: 23.719352s, within: 450.785ms, partition: [[leader, n3], [rest]], for: 450.785ms}
      - {at: 24.170137s, within: 247.67ms, partition: [[leader, n3], [rest]], for: 247.67ms}
      - {at: 24.417807s, within: 459.283ms, partition: [[leader, n2], [rest]], for: 459.283ms}
    until: 60s
    max-steps: 9060000
    deadline: 250ms
    check: {}
expect:
  main: {bounded-cost: holds, zookeeper-model: holds, availability: {}, waits: [], happens: []}
