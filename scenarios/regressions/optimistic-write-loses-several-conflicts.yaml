# failed: liveness
# seed: 254217
#
# This was a false alarm. Conflicts made an application start a write over, and the whole wait counted as one late answer.
name: optimistic-write-loses-several-conflicts
runs:
  main:
    protocol: bootstrap-zookeeper-primarybackup
    parameters:
      addServers: no
      containerInterval: "4"
      copyAwaited: no
      "empty_disk": ask
      enforceQuota: yes
      keptStarts: "1"
      maxSessionTimeout: "491"
      minSessionTimeout: "491"
      minVoters: "2"
      mistake: none
      overload: wait
      readOnly: yes
      reads: confirmed
      reconfigure: no
      registry: off
      replication: sync
      resize: no
      servers: "server.1=s1:2888:3888;s1:2181,server.2=s2:2888:3888;s2:2181,server.3=s3:2888:3888;s3:2181,server.4=s4:2888:3888;s4:2181,server.5=s5:2888:3888;s5:2181,server.6=s6:2888:3888;s6:2181,server.7=s7:2888:3888;s7:2181,server.8=s8:2888:3888;s8:2181,server.9=s9:2888:3888;s9:2181"
      sessions: central
      "snapshot_every": "0"
      takeover: off
      "takeover_after": "43"
      treeQuota: "100000"
      wait: all
    applications: {web: [web1, web2, web3]}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      members: [n1, n2, n3, n4, n5]
      tick: 50ms
      disk: {latency: {uniform: [971.535ms, 1s]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 250ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [9.318ms, 18.133ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: web2, timeout: 49.1s, at: web2, retry: []}
      - {name: c2, side: web3, timeout: 49.1s, at: web3, retry: []}
      - {name: c3, side: web1, timeout: 49.1s, at: web1, retry: []}
      - {name: c4, side: web2, timeout: 49.1s, at: web2, retry: []}
      - {name: c5, side: web3, timeout: 49.1s, at: web3, retry: []}
      - {name: c6, side: web1, timeout: 49.1s, at: web1, retry: []}
      - {name: c7, side: web2, timeout: 49.1s, at: web2, retry: []}
      - {name: c8, side: web3, timeout: 49.1s, at: web3, retry: []}
      - {name: probe1, side: web1, timeout: 49.1s, at: web1, retry: []}
      - {name: probe2, side: web2, timeout: 49.1s, at: web2, retry: []}
      - {name: probe3, side: web3, timeout: 49.1s, at: web3, retry: []}
    initial: {}
    workload:
      script:
        - {at: 1.297149s, client: c1, write: k2, value: 1.3.1}
        - {at: 2.390389s, client: c2, write: k2, value: 2.3.1}
        - {at: 5.670108s, client: c4, write: k2, value: 4.3.1}
        - {at: 25.348425s, client: c2, write: k2, value: 2.2.1}
      random: []
    until: 34.705s
    max-steps: 12991200
    deadline: 24.55s
    check: {}
expect: {main: {liveness: holds, zookeeper-model: holds, availability: {}, waits: [], happens: []}}
