# failed: liveness
# seed: 737434
#
# The follower had nothing to send, so its connection never broke. It waited for initLimit, which is 50 minutes here.
name: zab-follower-awaits-a-dead-leaders-history
title: The leader loses power while it synchronizes a follower
about: The follower must notice the silence, however long initLimit is.
runs:
  main:
    protocol: zab
    parameters:
      counterMax: "5"
      finalizeWait: 10ms
      initLimit: "60000"
      reads: sync
      snapChunk: "65536"
      snapCount: "1"
      syncLimit: "46"
    cluster:
      nodes: [n1, n2, n3, n4, n5, n6, n7, n8]
      members: [n1, n2, n3, n4, n5, n6]
      tick: 50ms
      disk: {latency: {uniform: [958.264ms, 1s]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 600ms
      dial-timeout: 50ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [94.245ms, 95.469ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: n2, timeout: 13.4s, at: n2, retry: []}
      - {name: c2, side: n3, timeout: 13.4s, at: n3, retry: [n1, n3]}
      - {name: c3, side: n4, timeout: 13.4s, at: n4, retry: [n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4, n4]}
      - {name: c4, side: n5, timeout: 13.4s, at: n5, retry: []}
      - {name: c5, side: n6, timeout: 13.4s, at: n6, retry: [n6]}
      - {name: c6, side: n7, timeout: 13.4s, at: n7, retry: [n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7, n7]}
      - {name: c7, side: n8, timeout: 13.4s, at: n8, retry: []}
      - {name: c8, side: n1, timeout: 13.4s, at: n1, retry: [n4, n1]}
      - {name: probe1, side: n1, timeout: 13.4s, at: n1, retry: [n1, n1, n5]}
      - {name: probe2, side: n2, timeout: 13.4s, at: n2, retry: []}
      - {name: probe3, side: n3, timeout: 13.4s, at: n3, retry: []}
      - {name: probe4, side: n4, timeout: 13.4s, at: n4, retry: []}
      - {name: probe5, side: n5, timeout: 13.4s, at: n5, retry: [n5, n5, n6]}
      - {name: probe6, side: n6, timeout: 13.4s, at: n6, retry: []}
      - {name: probe7, side: n7, timeout: 13.4s, at: n7, retry: [n7]}
      - {name: probe8, side: n8, timeout: 13.4s, at: n8, retry: [n8, n8, n3]}
    initial: {}
    workload:
      script:
        - {at: 544.357ms, client: c4, write: k1, value: 4.0.1}
        - {at: 1.088714s, client: c7, cas: k1, to: 7.0.1}
        - {at: 1.633072s, client: c5, cas: k2, to: 5.0.1}
        - {at: 2.721787s, client: c2, delete: k1}
        - {at: 3.266144s, client: c1, write: k2, value: 1.0.1}
        - {at: 3.810501s, client: c3, cas: k2, to: 3.0.2}
        - {at: 4.354859s, client: c6, cas: k1, to: 6.0.1}
        - {at: 4.899216s, client: c7, cas: k2, to: 7.0.2}
        - {at: 6.532288s, client: c5, cas: k1, to: 5.0.2}
        - {at: 7.621003s, client: c6, write: k2, value: 6.0.2}
        - {at: 8.709718s, client: c8, cas: k2, to: 8.0.2}
        - {at: 10.34279s, client: c2, cas: k1, to: 2.0.3}
        - {at: 11.431505s, client: c5, delete: k2}
        - {at: 11.975862s, client: c7, cas: k2, from: 7.0.2, to: 7.0.4}
        - {at: 12.52022s, client: c8, write: k2, value: 8.0.3}
        - {at: 13.064577s, client: c1, cas: k2, from: 1.0.1, to: 1.0.3}
        - {at: 14.153292s, client: c3, cas: k2, from: 3.0.2, to: 3.0.5}
        - {at: 14.69765s, client: c5, cas: k1, from: 5.0.2, to: 5.0.4}
        - {at: 15.242007s, client: c7, write: k1, value: 7.0.5}
        - {at: 15.786364s, client: c2, cas: k2, to: 2.0.4}
        - {at: 16.330722s, client: c6, cas: k1, from: 6.0.1, to: 6.0.4}
        - {at: 16.875079s, client: c5, write: k2, value: 5.0.5}
        - {at: 17.963794s, client: c2, cas: k2, from: 2.0.4, to: 2.0.5}
        - {at: 18.508151s, client: c4, cas: k2, to: 4.0.4}
        - {at: 19.052509s, client: c1, write: k2, value: 1.0.4}
        - {at: 19.596866s, client: c3, cas: k1, to: 3.0.6}
        - {at: 20.141224s, client: c8, write: k1, value: 8.0.4}
        - {at: 21.774296s, client: c6, write: k1, value: 6.0.5}
        - {at: 22.318653s, client: c8, cas: k1, from: 8.0.4, to: 8.0.5}
        - {at: 23.951725s, client: c1, write: k2, value: 1.0.5}
        - {at: 25.04044s, client: c6, delete: k1}
        - {at: 25.584798s, client: c3, cas: k1, from: 3.0.6, to: 3.0.7}
        - {at: 26.129155s, client: c7, cas: k2, from: 7.0.4, to: 7.0.9}
        - {at: 26.673512s, client: c2, cas: k2, from: 2.0.5, to: 2.0.7}
        - {at: 27.21787s, client: c5, write: k1, value: 5.0.7}
        - {at: 28.306585s, client: c4, write: k1, value: 4.0.6}
        - {at: 28.850942s, client: c1, write: k1, value: 1.0.6}
        - {at: 29.939657s, client: c6, write: k2, value: 6.0.7}
        - {at: 30.484014s, client: c5, write: k2, value: 5.0.8}
        - {at: 31.028372s, client: c4, write: k2, value: 4.0.7}
        - {at: 31.572729s, client: c7, write: k2, value: 7.0.10}
        - {at: 32.117087s, client: c1, cas: k1, from: 1.0.6, to: 1.0.7}
        - {at: 32.661444s, client: c2, write: k2, value: 2.0.8}
        - {at: 34.294516s, client: c6, write: k2, value: 6.0.8}
        - {at: 34.838874s, client: c7, write: k1, value: 7.0.11}
        - {at: 35.383231s, client: c2, cas: k1, from: 2.0.3, to: 2.0.9}
        - {at: 35.927588s, client: c5, write: k2, value: 5.0.9}
        - {at: 36.471946s, client: c3, delete: k2}
        - {at: 38.105018s, client: c1, delete: k2}
        - {at: 39.193733s, client: c5, write: k2, value: 5.0.10}
        - {at: 43.548592s, client: c5, cas: k1, from: 5.0.7, to: 5.0.11}
        - {at: 44.637307s, client: c1, write: k2, value: 1.0.9}
        - {at: 45.181664s, client: c8, cas: k2, from: 8.0.3, to: 8.0.9}
        - {at: 45.726022s, client: c6, cas: k1, to: 6.0.10}
        - {at: 46.270379s, client: c5, cas: k2, from: 5.0.10, to: 5.0.12}
        - {at: 46.814737s, client: c3, cas: k1, from: 3.0.7, to: 3.0.12}
        - {at: 47.903451s, client: c4, cas: k1, from: 4.0.6, to: 4.0.12}
        - {at: 48.447809s, client: c2, cas: k2, from: 2.0.8, to: 2.0.12}
        - {at: 50.080881s, client: c3, write: k1, value: 3.0.13}
        - {at: 50.625238s, client: c2, write: k1, value: 2.0.13}
        - {at: 51.169596s, client: c6, cas: k1, from: 6.0.10, to: 6.0.11}
        - {at: 51.713953s, client: c5, write: k2, value: 5.0.13}
        - {at: 52.802668s, client: c8, cas: k1, from: 8.0.5, to: 8.0.11}
        - {at: 53.347025s, client: c4, write: k1, value: 4.0.13}
        - {at: 53.891383s, client: c1, delete: k2}
        - {at: 54.43574s, client: c2, write: k1, value: 2.0.14}
        - {at: 54.980098s, client: c3, write: k1, value: 3.0.14}
        - {at: 56.61317s, client: c7, cas: k2, from: 7.0.10, to: 7.0.16}
        - {at: 57.157527s, client: c1, cas: k1, from: 1.0.7, to: 1.0.12}
        - {at: 57.701885s, client: c8, write: k2, value: 8.0.12}
        - {at: 58.246242s, client: c4, write: k2, value: 4.0.14}
        - {at: 58.7906s, client: c2, write: k2, value: 2.0.15}
        - {at: 1m33.085116s, client: c5, delete: k2}
        - {at: 1m34.718188s, client: c3, write: k2, value: 3.0.23}
        - {at: 1m37.984333s, client: c5, write: k2, value: 5.0.23}
        - {at: 1m38.52869s, client: c1, delete: k1}
        - {at: 1m39.617405s, client: c7, cas: k1, from: 7.0.23, to: 7.0.26}
        - {at: 1m40.70612s, client: c2, cas: k2, to: 2.0.24}
        - {at: 1m41.794835s, client: c8, write: k1, value: 8.0.22}
        - {at: 1m43.427907s, client: c5, write: k2, value: 5.0.25}
        - {at: 1m43.972264s, client: c7, cas: k2, from: 7.0.19, to: 7.0.27}
        - {at: 1m44.516622s, client: c1, cas: k1, to: 1.0.24}
        - {at: 1m45.060979s, client: c2, cas: k1, to: 2.0.25}
        - {at: 1m45.605337s, client: c8, cas: k2, from: 8.0.20, to: 8.0.23}
        - {at: 1m46.149694s, client: c5, cas: k1, from: 5.0.11, to: 5.0.26}
        - {at: 1m46.694051s, client: c3, cas: k1, from: 3.0.20, to: 3.0.26}
        - {at: 1m49.415839s, client: c6, delete: k1}
        - {at: 1m50.504553s, client: c3, write: k2, value: 3.0.27}
        - {at: 1m51.048911s, client: c2, delete: k1}
        - {at: 1m51.593268s, client: c8, cas: k2, from: 8.0.23, to: 8.0.24}
        - {at: 1m52.681983s, client: c6, cas: k2, from: 6.0.19, to: 6.0.24}
        - {at: 1m53.22634s, client: c5, write: k2, value: 5.0.28}
        - {at: 1m54.315055s, client: c7, delete: k1}
        - {at: 1m54.859413s, client: c1, delete: k2}
        - {at: 1m55.948127s, client: c2, write: k1, value: 2.0.28}
        - {at: 1m58.669914s, client: c5, write: k2, value: 5.0.30}
        - {at: 1m59.214272s, client: c2, write: k2, value: 2.0.29}
        - {at: 1m59.758629s, client: c7, write: k1, value: 7.0.30}
        - {at: 2m0.847344s, client: c1, write: k1, value: 1.0.27}
        - {at: 2m1.936059s, client: c5, write: k2, value: 5.0.31}
        - {at: 2m3.569131s, client: c4, cas: k2, from: 4.0.14, to: 4.0.29}
      random: [{from: 140s, until: 260s, rate: 3/m, mix: {write: 1}, clients: [c2]}]
    timeline:
      - {at: 2m14.45628s, crash: leader, keep: all, torn: false, power: true}
    until: 4m28.91256s
    max-steps: 14025760
    deadline: 6.7s
    liveness: {within: 2m14.45628s}
    check: {}
expect: {main: {liveness: holds, availability: {}, waits: [], happens: []}}
