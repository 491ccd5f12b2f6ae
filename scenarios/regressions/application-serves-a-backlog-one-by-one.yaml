# failed: liveness
# seed: 768
#
# This was a false alarm. A request at an application counted as one commit latency, although it is a sync and a write,
# each of which is forwarded. A cluster that worked off a backlog was blamed for its clients' timeouts.
name: application-serves-a-backlog-one-by-one
runs:
  main:
    protocol: zookeeper-primarybackup
    parameters:
      addServers: no
      containerInterval: "4"
      copyAwaited: no
      "empty_disk": ask
      enforceQuota: no
      fence: on
      hold: "1"
      lock: renewed
      maxSessionTimeout: "20"
      minSessionTimeout: "20"
      minVoters: "2"
      operationsPerEntry: "1"
      overload: wait
      readOnly: yes
      reads: confirmed
      reconfigure: no
      registry: off
      replication: sync
      requestBudget: "200000"
      resize: no
      servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181,server.4=s4:2888:3888;s4:2181,server.5=s5:2888:3888;s5:2181,server.6=s6:2888:3888;s6:2181,server.7=s7:2888:3888;s7:2181,server.8=s8:2888:3888;s8:2181,server.9=s9:2888:3888;s9:2181"
      sessions: central
      "snapshot_every": "20"
      takeover: off
      "takeover_after": "2"
      treeQuota: "100000"
      wait: all
    applications: {lock: [lock1, lock2], resource: [resource1], web: [web1]}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      members: [n1, n2, n3, n4, n5]
      tick: 400ms
      disk: {latency: {uniform: [2ms, 20ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 8s
      dial-timeout: 400ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [90ms, 180ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: web1, timeout: 3.6s, at: web1, retry: []}
      - {name: c2, side: web1, timeout: 7.2s, at: web1, retry: []}
      - {name: c3, side: web1, timeout: 3.6s, at: web1, retry: []}
      - {name: c4, side: web1, timeout: 7.2s, at: web1, retry: []}
      - {name: c5, side: web1, timeout: 7.2s, at: web1, retry: []}
      - {name: probe1, side: web1, timeout: 28.8s, at: web1, retry: []}
    initial: {}
    workload:
      script:
        - {at: 38.625020166s, client: c5, write: k2, value: 5.0.64}
        - {at: 39.242077771s, client: c4, read: k2}
        - {at: 40.132841189s, client: c5, write: k2, value: 5.0.67}
        - {at: 40.232452248s, client: c3, read: k1}
        - {at: 40.646729026s, client: c1, read: k2}
        - {at: 40.723640476s, client: c3, read: k1}
        - {at: 41.062060565s, client: c1, read: k1}
        - {at: 41.142622989s, client: c4, write: k2, value: 4.0.69}
        - {at: 41.389523376s, client: c3, read: k1}
        - {at: 41.771717345s, client: c1, read: k1}
        - {at: 41.855915712s, client: c4, write: k2, value: 4.0.70}
        - {at: 41.987567026s, client: c3, write: k1, value: 3.0.65}
        - {at: 43.039923341s, client: c3, write: k2, value: 3.0.67}
        - {at: 43.352930813s, client: c3, read: k1}
        - {at: 43.675057605s, client: c3, read: k2}
        - {at: 43.791102739s, client: c4, read: k1}
        - {at: 43.959247654s, client: c1, write: k2, value: 1.0.72}
        - {at: 44.07254649s, client: c3, read: k2}
        - {at: 44.817902692s, client: c3, read: k1}
        - {at: 57.077724855s, client: probe1, write: probe, value: 6.2.1}
        - {at: 57.192744887s, client: c3, read: k2}
        - {at: 1m20s, client: probe1, read: k2}
        - {at: 1m30s, client: probe1, write: k2, value: last}
      random: []
    timeline:
      - {at: 39s, crash: n1, keep: all, torn: false, power: false, for: 500ms}
      - {at: 41s, crash: n3, keep: all, torn: false, power: false, for: 500ms}
    until: 2m
    max-steps: 6041800
    deadline: 2s
    liveness: {within: 6m48s}
    check: {}
expect: {main: {zookeeper-model: holds, availability: {}, waits: [], happens: []}}
