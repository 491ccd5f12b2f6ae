# failed: no-failure
# mutant: zab-counter-runs-over
# seed: 55
# To repeat the failure, run this file with --seed 55 --mutant zab-counter-runs-over.
name: zab-counter-runs-over
about: "a leader whose counter is used up continues into the next epoch's numbers"
source: ZOOKEEPER-1277
runs:
  trouble:
    title: "leaders also crash"
    protocol: zab
    parameters:
      commitLogCount: "20"
      counterMax: "25"
      reads: sync
      sessionTimeout: "5"
      snapCount: "50"
    cluster:
      nodes: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n1, timeout: 2s, at: n1, retry: [n2, n3]}
      - {name: c2, side: n2, timeout: 2s, at: n2, retry: [n3, n1]}
      - {name: c3, side: n3, timeout: 2s, at: n3, retry: [n1, n2]}
    initial: {}
    workload:
      script:
        - {at: 2.593527764s, client: c1, write: k3, value: 1.0.18}
        - {at: 2.610125411s, client: c2, read: k1}
        - {at: 2.619233365s, client: c3, write: k1, value: 3.0.19}
        - {at: 2.626732911s, client: c1, read: k3}
        - {at: 2.649298315s, client: c2, cas: k1, from: 2.0.14, to: 2.0.20}
        - {at: 2.669263687s, client: c2, write: k3, value: 2.0.21}
        - {at: 2.678944258s, client: c1, write: k3, value: 1.0.21}
        - {at: 2.681805137s, client: c3, write: k1, value: 3.0.21}
        - {at: 2.706433816s, client: c2, read: k3}
        - {at: 2.719483114s, client: c3, write: k1, value: 3.0.22}
        - {at: 2.72781643s, client: c1, write: k3, value: 1.0.22}
        - {at: 2.760130285s, client: c3, read: k3}
        - {at: 2.76019496s, client: c2, cas: k1, from: 2.0.20, to: 2.0.24}
        - {at: 2.761689333s, client: c1, read: k3}
        - {at: 2.782934075s, client: c1, read: k1}
        - {at: 2.79468458s, client: c2, read: k1}
        - {at: 2.819219592s, client: c3, write: k1, value: 3.0.25}
        - {at: 2.82463339s, client: c1, read: k1}
        - {at: 2.839647714s, client: c2, write: k1, value: 2.0.26}
        - {at: 2.855455056s, client: c1, read: k3}
        - {at: 2.872290068s, client: c2, write: k1, value: 2.0.27}
        - {at: 2.900818879s, client: c3, write: k3, value: 3.0.27}
        - {at: 2.908402772s, client: c2, write: k3, value: 2.0.28}
        - {at: 2.956136023s, client: c2, read: k3}
        - {at: 2.961833767s, client: c1, write: k3, value: 1.0.29}
        - {at: 2.998015754s, client: c2, write: k3, value: 2.0.31}
        - {at: 3.0042711s, client: c1, read: k3}
        - {at: 3.030909877s, client: c3, write: k3, value: 3.0.31}
        - {at: 3.038555153s, client: c2, read: k1}
        - {at: 3.071829662s, client: c3, write: k3, value: 3.0.32}
        - {at: 3.071940528s, client: c1, write: k1, value: 1.0.32}
        - {at: 3.075757389s, client: c2, cas: k1, from: 2.0.27, to: 2.0.33}
        - {at: 3.104672209s, client: c2, read: k3}
        - {at: 3.116300201s, client: c1, read: k3}
        - {at: 3.119402976s, client: c3, write: k1, value: 3.0.34}
        - {at: 3.151623853s, client: c2, read: k3}
        - {at: 3.152404261s, client: c3, write: k3, value: 3.0.35}
        - {at: 3.160561012s, client: c1, read: k3}
        - {at: 3.192210201s, client: c1, read: k1}
        - {at: 3.238625782s, client: c2, write: k1, value: 2.0.38}
        - {at: 3.288354897s, client: c2, read: k3}
        - {at: 3.305356573s, client: c1, cas: k3, from: 1.0.29, to: 1.0.38}
        - {at: 3.308305413s, client: c2, write: k3, value: 2.0.40}
        - {at: 3.358170658s, client: c1, write: k3, value: 1.0.40}
        - {at: 3.3788262s, client: c2, write: k1, value: 2.0.42}
        - {at: 3.413644815s, client: c3, cas: k1, from: 3.0.34, to: 3.0.42}
        - {at: 3.427973051s, client: c2, cas: k1, from: 2.0.42, to: 2.0.43}
        - {at: 3.431019747s, client: c1, write: k3, value: 1.0.42}
        - {at: 3.458565293s, client: c3, write: k3, value: 3.0.43}
        - {at: 3.508355754s, client: c2, write: k1, value: 2.0.46}
        - {at: 3.537048767s, client: c1, write: k1, value: 1.0.45}
        - {at: 3.561588399s, client: c1, write: k3, value: 1.0.46}
        - {at: 3.595939125s, client: c3, write: k1, value: 3.0.46}
        - {at: 3.621151943s, client: c2, write: k3, value: 2.0.49}
        - {at: 3.623687482s, client: c1, write: k3, value: 1.0.48}
        - {at: 3.644644036s, client: c3, write: k1, value: 3.0.48}
        - {at: 3.658773531s, client: c1, read: k3}
        - {at: 3.687973566s, client: c2, read: k1}
        - {at: 3.698865255s, client: c1, write: k1, value: 1.0.50}
        - {at: 3.724632478s, client: c2, write: k3, value: 2.0.52}
        - {at: 3.74559299s, client: c1, write: k3, value: 1.0.51}
        - {at: 3.751245705s, client: c3, write: k1, value: 3.0.51}
        - {at: 3.764750032s, client: c1, cas: k3, from: 1.0.51, to: 1.0.52}
        - {at: 3.7682731s, client: c2, write: k1, value: 2.0.53}
        - {at: 3.803985167s, client: c1, write: k1, value: 1.0.53}
        - {at: 3.817383963s, client: c2, write: k1, value: 2.0.55}
        - {at: 3.842082338s, client: c1, write: k1, value: 1.0.54}
        - {at: 3.862982794s, client: c1, write: k1, value: 1.0.55}
        - {at: 3.869032638s, client: c2, write: k3, value: 2.0.57}
        - {at: 3.883375436s, client: c1, write: k3, value: 1.0.56}
        - {at: 3.927595747s, client: c2, write: k3, value: 2.0.59}
        - {at: 3.929313167s, client: c1, read: k3}
        - {at: 3.94426599s, client: c2, read: k1}
        - {at: 3.977627435s, client: c3, write: k1, value: 3.0.57}
        - {at: 4.000935511s, client: c3, write: k1, value: 3.0.58}
        - {at: 4.00095968s, client: c1, write: k3, value: 1.0.59}
        - {at: 4.023798021s, client: c2, write: k1, value: 2.0.62}
        - {at: 4.025219584s, client: c1, write: k3, value: 1.0.60}
        - {at: 4.041621311s, client: c3, write: k1, value: 3.0.59}
        - {at: 4.045739706s, client: c1, write: k1, value: 1.0.61}
        - {at: 4.066151648s, client: c2, write: k1, value: 2.0.63}
        - {at: 4.071269919s, client: c3, write: k1, value: 3.0.60}
        - {at: 4.071655942s, client: c1, write: k3, value: 1.0.62}
        - {at: 4.085185034s, client: c2, write: k1, value: 2.0.64}
        - {at: 4.090622372s, client: c3, write: k3, value: 3.0.61}
        - {at: 4.129441437s, client: c3, cas: k3, from: 3.0.61, to: 3.0.62}
        - {at: 4.131510425s, client: c2, write: k1, value: 2.0.65}
        - {at: 4.148477622s, client: c2, write: k1, value: 2.0.66}
        - {at: 4.152420925s, client: c3, write: k3, value: 3.0.63}
        - {at: 4.17641366s, client: c2, read: k1}
        - {at: 4.177633762s, client: c3, cas: k3, from: 3.0.63, to: 3.0.64}
        - {at: 4.196825485s, client: c3, write: k1, value: 3.0.65}
        - {at: 4.198351766s, client: c2, write: k3, value: 2.0.68}
        - {at: 4.246287578s, client: c3, write: k3, value: 3.0.66}
        - {at: 4.2805062s, client: c2, write: k1, value: 2.0.70}
        - {at: 4.300783004s, client: c1, write: k1, value: 1.0.69}
        - {at: 4.303184244s, client: c3, cas: k3, from: 3.0.66, to: 3.0.68}
        - {at: 4.341839522s, client: c2, write: k1, value: 2.0.72}
        - {at: 4.346944178s, client: c3, write: k1, value: 3.0.70}
        - {at: 4.363979654s, client: c1, cas: k3, from: 1.0.62, to: 1.0.71}
        - {at: 4.38355049s, client: c1, read: k1}
        - {at: 4.390750164s, client: c2, write: k3, value: 2.0.73}
        - {at: 4.409534792s, client: c2, read: k3}
        - {at: 4.417251746s, client: c1, write: k1, value: 1.0.73}
        - {at: 4.440196464s, client: c3, write: k3, value: 3.0.73}
        - {at: 4.453351733s, client: c1, read: k3}
        - {at: 4.464879705s, client: c2, write: k1, value: 2.0.76}
        - {at: 4.504344909s, client: c2, write: k1, value: 2.0.77}
        - {at: 4.508569232s, client: c1, write: k3, value: 1.0.76}
        - {at: 4.529567675s, client: c2, write: k3, value: 2.0.78}
        - {at: 4.546169937s, client: c1, write: k3, value: 1.0.77}
        - {at: 4.560180068s, client: c2, read: k1}
        - {at: 4.562066385s, client: c3, write: k3, value: 3.0.76}
        - {at: 4.580702685s, client: c1, write: k3, value: 1.0.78}
        - {at: 4.618379008s, client: c2, write: k1, value: 2.0.81}
        - {at: 4.624373762s, client: c1, read: k3}
        - {at: 4.647077968s, client: c2, read: k1}
        - {at: 4.647884558s, client: c1, write: k3, value: 1.0.80}
        - {at: 4.649090815s, client: c3, write: k1, value: 3.0.78}
        - {at: 4.712129653s, client: c2, read: k1}
        - {at: 4.724596915s, client: c3, write: k1, value: 3.0.80}
        - {at: 4.742101866s, client: c2, read: k3}
        - {at: 4.750300262s, client: c1, write: k1, value: 1.0.83}
        - {at: 4.77668646s, client: c2, read: k3}
        - {at: 4.850770161s, client: c2, read: k3}
        - {at: 4.860779424s, client: c1, write: k1, value: 1.0.86}
        - {at: 4.948332144s, client: c1, write: k3, value: 1.0.88}
        - {at: 4.960999117s, client: c2, write: k1, value: 2.0.91}
        - {at: 4.989801172s, client: c1, read: k1}
        - {at: 4.996337284s, client: c2, write: k3, value: 2.0.92}
        - {at: 5.035517465s, client: c1, read: k1}
        - {at: 5.067565339s, client: c1, read: k1}
        - {at: 5.070549371s, client: c2, write: k3, value: 2.0.94}
        - {at: 5.104379429s, client: c2, write: k3, value: 2.0.95}
        - {at: 5.122452878s, client: c2, write: k3, value: 2.0.96}
        - {at: 5.129941847s, client: c1, read: k3}
        - {at: 5.176598173s, client: c1, write: k3, value: 1.0.96}
      random: []
    timeline:
      - {at: 1.062639s, slow: n3, by: 8.363ms, for: 2.90014s}
      - {at: 1.588409s, slow: n3, by: 37.316ms, for: 489.212ms}
      - {at: 1.59027s, lead: n2}
      - {at: 2.704703s, slow: n3, by: 44.989ms, for: 1.032348s}
      - {at: 2.704703s, within: 200ms, lead: n3}
      - {at: 3.026414s, slow: n3, by: 40.098ms, for: 4.158422s}
      - {at: 4.558891s, lead: n2}
      - {at: 5.167446s, slow: n2, by: 45.325ms, for: 1.666795s}
    until: 26.943s
    deadline: 200ms
    check: {}
expect: {trouble: {linearizable: holds, availability: {}, waits: [], happens: []}}
