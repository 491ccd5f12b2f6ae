# failed: linearizable
# mutant: zab-snap-behind-newleader
# seed: 44
# To repeat the failure, run this file with --seed 44 --mutant zab-snap-behind-newleader.
name: zab-snap-behind-newleader
about: "a leader records the position of a snapshot before it takes it, and omits what comes in between"
source: ZOOKEEPER-3104
runs:
  main:
    protocol: zab
    parameters: {commitLogCount: "4", reads: sync, snapChunk: "512", snapCount: "8"}
    cluster:
      nodes: [n1, n2, n3, n4, n5]
      members: [n1, n2, n3]
      tick: 200ms
      disk: {latency: {uniform: [3.363ms, 13.452ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 1s
      dial-timeout: 200ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [951µs, 20.34ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: near, side: voters, timeout: 2s, at: n1, retry: [n2, n3, n4, n5]}
      - {name: other, side: voters, timeout: 2s, at: n2, retry: [n3, n4, n5, n1]}
      - {name: far, side: observers, timeout: 2s, at: n4, retry: []}
      - {name: farther, side: observers, timeout: 2s, at: n5, retry: []}
    initial: {}
    workload:
      script:
        - {at: 8.106944161s, client: other, read: k1}
        - {at: 8.127172655s, client: near, read: k1}
        - {at: 8.175353931s, client: near, write: k2, value: 1.0.74}
        - {at: 8.180932628s, client: farther, write: k3, value: 4.0.77}
        - {at: 8.189177697s, client: far, write: k2, value: 3.0.76}
        - {at: 8.218530443s, client: other, write: k2, value: 2.0.76}
        - {at: 8.248014236s, client: farther, read: k3}
        - {at: 8.254304587s, client: far, read: k1}
        - {at: 8.292190753s, client: near, cas: k1, from: 1.0.71, to: 1.0.75}
        - {at: 8.296428013s, client: other, read: k3}
        - {at: 8.298533911s, client: farther, write: k2, value: 4.0.79}
        - {at: 8.327414878s, client: far, write: k3, value: 3.0.78}
        - {at: 8.378377179s, client: farther, read: k2}
        - {at: 8.381547451s, client: other, read: k2}
        - {at: 8.38770622s, client: near, write: k1, value: 1.0.76}
        - {at: 8.400280175s, client: far, read: k1}
        - {at: 8.462099204s, client: near, cas: k2, from: 1.0.74, to: 1.0.77}
        - {at: 8.470237213s, client: other, write: k3, value: 2.0.79}
        - {at: 8.480233106s, client: far, read: k1}
        - {at: 8.503358064s, client: farther, read: k2}
        - {at: 8.550094255s, client: other, read: k1}
        - {at: 8.581904677s, client: far, write: k1, value: 3.0.81}
        - {at: 8.585109934s, client: near, read: k3}
        - {at: 8.594958234s, client: farther, read: k1}
        - {at: 8.608917755s, client: other, read: k1}
        - {at: 8.664779259s, client: farther, write: k3, value: 4.0.83}
        - {at: 8.664987076s, client: near, write: k3, value: 1.0.79}
        - {at: 8.683228089s, client: far, write: k3, value: 3.0.82}
        - {at: 8.718146187s, client: farther, read: k1}
        - {at: 8.731830825s, client: other, write: k1, value: 2.0.82}
        - {at: 8.744534823s, client: far, write: k1, value: 3.0.83}
        - {at: 8.773222982s, client: near, write: k3, value: 1.0.80}
        - {at: 8.800075517s, client: far, write: k2, value: 3.0.84}
        - {at: 8.815680144s, client: other, write: k2, value: 2.0.83}
        - {at: 8.829696818s, client: farther, read: k3}
        - {at: 8.890862022s, client: near, cas: k1, from: 1.0.76, to: 1.0.81}
        - {at: 8.903782324s, client: other, write: k1, value: 2.0.84}
        - {at: 8.988189301s, client: farther, write: k2, value: 4.0.87}
        - {at: 8.992200668s, client: far, write: k2, value: 3.0.86}
        - {at: 8.996287538s, client: other, read: k3}
        - {at: 9.000018052s, client: near, read: k2}
        - {at: 9.077912711s, client: far, write: k2, value: 3.0.87}
        - {at: 9.078942757s, client: other, cas: k1, from: 2.0.84, to: 2.0.86}
        - {at: 9.096089812s, client: near, write: k1, value: 1.0.83}
        - {at: 9.10692172s, client: farther, write: k3, value: 4.0.88}
        - {at: 9.129590105s, client: other, write: k3, value: 2.0.87}
        - {at: 9.152889588s, client: near, write: k3, value: 1.0.84}
        - {at: 9.161171246s, client: farther, write: k3, value: 4.0.89}
        - {at: 9.165929175s, client: far, write: k2, value: 3.0.88}
        - {at: 9.189497504s, client: other, read: k1}
        - {at: 9.23510253s, client: other, cas: k2, from: 2.0.83, to: 2.0.89}
        - {at: 9.258668033s, client: near, read: k3}
        - {at: 9.270720739s, client: farther, cas: k2, from: 4.0.87, to: 4.0.90}
        - {at: 9.279840808s, client: far, read: k1}
        - {at: 9.342737545s, client: other, read: k3}
        - {at: 9.360190555s, client: farther, read: k2}
        - {at: 9.380850574s, client: near, write: k1, value: 1.0.86}
        - {at: 9.386834995s, client: far, write: k3, value: 3.0.90}
        - {at: 9.40953334s, client: farther, write: k3, value: 4.0.92}
        - {at: 9.463718707s, client: near, write: k3, value: 1.0.87}
        - {at: 9.491746978s, client: far, read: k2}
        - {at: 9.544076165s, client: other, read: k2}
        - {at: 9.562799186s, client: far, read: k3}
        - {at: 9.672464491s, client: near, write: k1, value: 1.0.90}
        - {at: 9.679228669s, client: far, write: k1, value: 3.0.93}
        - {at: 9.735987222s, client: near, write: k3, value: 1.0.91}
        - {at: 9.774319443s, client: far, read: k2}
        - {at: 9.872407512s, client: far, read: k3}
        - {at: 9.915847792s, client: far, write: k2, value: 3.0.96}
      random: []
    timeline:
      - {at: 8.882008s, links: {delay: {uniform: [38.997ms, 77.994ms]}}, for: 791.993ms}
      - {at: 9.030271s, links: {delay: {lognormal: {median: 35.242ms, sigma: 1.000}}}, between: ["n5 -> n4", "n5 -> n2", "n5 -> n1", "n5 -> n3"], for: 710.721ms}
      - {at: 9.652064s, links: {delay: {lognormal: {median: 44.079ms, sigma: 1.000}}}, for: 912.71ms}
      - {at: 10.097479s, links: {corrupt: 18178ppm}, for: 2.698183s}
    until: 11.258s
    deadline: 1s
    check: {}
expect: {main: {linearizable: holds, availability: {}, waits: [], happens: []}}
