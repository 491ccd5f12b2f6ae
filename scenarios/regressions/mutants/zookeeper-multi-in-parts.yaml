# failed: linearizable
# mutant: zookeeper-multi-in-parts
# seed: 12
# To repeat the failure, run this file with --seed 12 --mutant zookeeper-multi-in-parts.
name: zookeeper-multi-in-parts
about: "a server executes the parts of a multi one by one, and reports the result of the last"
source: "Apache ZooKeeper: ZOOKEEPER-965, which introduced multi"
runs:
  sync:
    title: "reads with sync"
    protocol: zookeeper
    parameters: {}
    applications: {web: [ann, bob, kim]}
    cluster:
      nodes: [s1, s2, s3]
      members: [s1, s2, s3]
      tick: 100ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 4ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: a, side: ann, timeout: 2s, at: ann, retry: []}
      - {name: b, side: bob, timeout: 2s, at: bob, retry: []}
      - {name: k, side: kim, timeout: 2s, at: kim, retry: []}
    initial: {}
    workload:
      script:
        - {at: 1.019188261s, client: a, write: x, value: 1.0.1}
        - {at: 1.041437825s, client: k, delete: y}
        - {at: 1.095710735s, client: a, delete: x}
        - {at: 1.100373523s, client: k, cas: y, to: 3.0.2}
        - {at: 1.107642313s, client: b, delete: x}
        - {at: 1.160408945s, client: k, delete: x}
        - {at: 1.179079684s, client: b, delete: x}
        - {at: 1.193099993s, client: a, cas: x, to: 1.0.3}
        - {at: 1.275062047s, client: a, cas: x, from: 1.0.3, to: 1.0.4}
        - {at: 1.289323796s, client: k, write: x, value: 3.0.5}
        - {at: 1.321715378s, client: b, write: y, value: 2.0.5}
        - {at: 1.379043537s, client: k, cas: y, from: 3.0.2, to: 3.0.6}
        - {at: 1.461766797s, client: a, write: y, value: 1.0.7}
        - {at: 1.469983489s, client: b, cas: y, from: 2.0.5, to: 2.0.7}
        - {at: 1.488502067s, client: k, write: x, value: 3.0.8}
        - {at: 1.528489259s, client: k, write: x, value: 3.0.9}
        - {at: 1.532172455s, client: b, write: x, value: 2.0.8}
        - {at: 1.602823325s, client: k, write: y, value: 3.0.10}
        - {at: 1.627793196s, client: a, write: y, value: 1.0.9}
        - {at: 1.724466353s, client: a, cas: y, from: 1.0.9, to: 1.0.11}
        - {at: 1.733970767s, client: k, delete: x}
        - {at: 1.736569509s, client: b, delete: x}
        - {at: 1.758261811s, client: a, write: y, value: 1.0.12}
        - {at: 1.795067302s, client: b, write: x, value: 2.0.13}
        - {at: 1.813050615s, client: k, write: y, value: 3.0.13}
        - {at: 1.844837428s, client: a, write: y, value: 1.0.13}
        - {at: 1.892678654s, client: a, delete: x}
        - {at: 1.977845517s, client: a, delete: y}
        - {at: 2.01954531s, client: k, write: y, value: 3.0.16}
        - {at: 2.035611305s, client: a, delete: y}
        - {at: 2.058820854s, client: b, cas: y, from: 2.0.7, to: 2.0.17}
        - {at: 2.150017382s, client: b, write: y, value: 2.0.18}
        - {at: 2.180470508s, client: k, write: x, value: 3.0.19}
        - {at: 2.182596622s, client: a, write: x, value: 1.0.18}
        - {at: 2.215265566s, client: k, write: x, value: 3.0.20}
        - {at: 2.220460884s, client: a, write: x, value: 1.0.19}
        - {at: 2.249106839s, client: k, write: y, value: 3.0.21}
        - {at: 2.250046477s, client: b, write: x, value: 2.0.20}
        - {at: 2.263544674s, client: a, cas: x, from: 1.0.19, to: 1.0.20}
        - {at: 2.300606779s, client: b, cas: x, from: 2.0.20, to: 2.0.21}
        - {at: 2.434856523s, client: a, write: x, value: 1.0.22}
        - {at: 2.457820394s, client: k, cas: x, from: 3.0.20, to: 3.0.24}
        - {at: 2.481639605s, client: a, write: y, value: 1.0.23}
        - {at: 2.534569996s, client: b, cas: x, from: 2.0.21, to: 2.0.24}
        - {at: 2.543342185s, client: k, delete: y}
        - {at: 2.600220069s, client: b, cas: x, from: 2.0.24, to: 2.0.25}
        - {at: 2.638441576s, client: a, write: y, value: 1.0.25}
        - {at: 2.675068104s, client: a, cas: y, from: 1.0.25, to: 1.0.26}
        - {at: 2.721785524s, client: k, cas: y, to: 3.0.27}
        - {at: 2.74568478s, client: a, delete: y}
        - {at: 2.813774081s, client: a, write: y, value: 1.0.28}
        - {at: 2.938919024s, client: k, write: x, value: 3.0.30}
        - {at: 2.972454401s, client: a, cas: x, from: 1.0.22, to: 1.0.30}
        - {at: 3.138832909s, client: k, delete: x}
        - {at: 3.207761494s, client: k, cas: y, from: 3.0.32, to: 3.0.34}
        - {at: 3.234800334s, client: a, write: y, value: 1.0.34}
        - {at: 3.270808154s, client: k, cas: y, from: 3.0.34, to: 3.0.35}
        - {at: 3.332503484s, client: a, delete: x}
        - {at: 3.55326967s, client: k, cas: y, from: 3.0.35, to: 3.0.40}
        - {at: 3.684205407s, client: k, write: y, value: 3.0.42}
        - {at: 3.869412017s, client: k, cas: y, from: 3.0.42, to: 3.0.45}
      random: []
    timeline:
      - {at: 2s, crash: s2, keep: all, torn: false, power: false, for: 1.282659s}
      - {at: 2.096129s, links: {corrupt: 4942ppm}, between: ["s2 -> s1", "s3 -> s1", "kim -> s1", "ann -> s1", "bob -> s1"], for: 1.279717s}
      - {at: 2.27419s, pause: s3, for: 1.14809s}
    until: 4.391s
    deadline: 1s
    check: {}
expect:
  sync: {linearizable: holds, single-system-image: holds, availability: {}, waits: [], happens: []}
