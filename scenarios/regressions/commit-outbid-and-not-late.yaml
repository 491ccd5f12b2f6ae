# seed: 308812
#
# Found by a sweep of list-append in swarm mode. Several managers take over from a crashed
# coordinator and preempt each other's ballots. Replies to a superseded ballot were
# treated as late replies, and each doubled the timeout of the ballot's leader. In the end
# n1 held its locks for 6 s after all others had finished. Only a ballot that timed out
# shows that replies take longer than the timeout.
name: commit-outbid-and-not-late
title: Replies to a superseded ballot do not increase the timeout
source: sweep of list-append, seed 308812

protocol: paxoscommit
parameters: {ranges: "h,p"}
cluster: {nodes: 3, tick: 100ms, disk: {latency: {uniform: [200us, 2ms]}}}
links: {delay: {uniform: [2ms, 10ms]}}
clients:
  - {name: a, at: n1, timeout: 2s}
  - {name: b, at: n2, timeout: 2s}
  - {name: c, at: n3, timeout: 2s}
workload:
  script:
    - {at: 1s, client: a, transaction: [{append: ann, element: first}, {append: kim, element: first}, {read: zoe}]}
    - {at: 2.195822448s, client: b, transaction: [{read: ann}, {append: zoe, element: "2.0.1.2"}, {read: ann}]}
    - {at: 2.296285019s, client: c, transaction: [{read: ann}, {read: zoe}, {append: ann, element: "3.0.1.3"}]}
    - {at: 2.677535536s, client: a, transaction: [{append: kim, element: "1.0.2.1"}, {read: bob}, {append: ann, element: "1.0.2.3"}, {append: kim, element: "1.0.2.4"}]}
    - {at: 2.856241502s, client: b, transaction: [{append: kim, element: "2.0.2.1"}, {append: ann, element: "2.0.2.2"}, {append: bob, element: "2.0.2.3"}]}
    - {at: 2.949144906s, client: c, transaction: [{read: bob}, {append: bob, element: "3.0.2.2"}, {append: zoe, element: "3.0.2.3"}, {append: zoe, element: "3.0.2.4"}]}
    - {at: 3.050830744s, client: a, transaction: [{append: bob, element: "1.0.3.1"}, {read: ann}, {append: zoe, element: "1.0.3.3"}]}
    - {at: 3.308541306s, client: b, transaction: [{read: ann}]}
    - {at: 3.56505365s, client: b, transaction: [{append: ann, element: "2.0.4.1"}, {append: kim, element: "2.0.4.2"}]}
    - {at: 3.57337391s, client: a, transaction: [{append: ann, element: "1.0.4.1"}, {read: ann}, {append: bob, element: "1.0.4.3"}, {read: kim}]}
    - {at: 3.663955578s, client: c, transaction: [{read: kim}, {append: zoe, element: "3.0.3.2"}, {read: bob}]}
    - {at: 4.035157367s, client: c, transaction: [{read: bob}, {read: kim}]}
    - {at: 4.075848701s, client: b, transaction: [{append: ann, element: "2.0.5.1"}, {append: ann, element: "2.0.5.2"}, {append: zoe, element: "2.0.5.3"}, {append: bob, element: "2.0.5.4"}]}
    - {at: 4.318206906s, client: c, transaction: [{read: ann}, {append: bob, element: "3.0.5.2"}]}
    - {at: 4.66334163s, client: b, transaction: [{append: kim, element: "2.0.6.1"}, {append: ann, element: "2.0.6.2"}, {append: ann, element: "2.0.6.3"}, {read: kim}]}
    - {at: 4.768491277s, client: a, transaction: [{append: bob, element: "1.0.6.1"}, {read: zoe}, {read: bob}]}
    - {at: 4.996001836s, client: b, transaction: [{read: kim}, {read: bob}, {read: zoe}]}
    - {at: 5.006691302s, client: c, transaction: [{read: bob}, {read: ann}, {read: zoe}, {read: kim}]}
    - {at: 5.590314886s, client: c, transaction: [{append: ann, element: "3.0.7.1"}, {append: kim, element: "3.0.7.2"}, {read: bob}]}
    - {at: 5.708494746s, client: b, transaction: [{read: ann}, {read: zoe}]}
    - {at: 6.149486426s, client: b, transaction: [{read: zoe}, {append: ann, element: "2.0.9.2"}, {append: kim, element: "2.0.9.3"}]}
    - {at: 6.611084621s, client: c, transaction: [{append: kim, element: "3.0.9.1"}, {append: kim, element: "3.0.9.2"}, {append: kim, element: "3.0.9.3"}, {append: kim, element: "3.0.9.4"}]}
    - {at: 6.776806359s, client: b, transaction: [{read: ann}, {append: bob, element: "2.0.10.2"}, {read: ann}]}
    - {at: 7.073317772s, client: a, transaction: [{append: bob, element: "1.0.11.1"}, {read: bob}, {read: kim}, {read: bob}]}
    - {at: 7.515394664s, client: b, transaction: [{read: kim}, {append: ann, element: "2.0.11.2"}, {append: zoe, element: "2.0.11.3"}]}
    - {at: 7.592724783s, client: a, transaction: [{append: bob, element: "1.0.12.1"}, {read: zoe}, {read: ann}]}
    - {at: 8.115880435s, client: c, transaction: [{read: zoe}, {read: ann}, {read: kim}]}
    - {at: 8.193712084s, client: a, transaction: [{append: ann, element: "1.0.13.1"}, {append: zoe, element: "1.0.13.2"}]}
    - {at: 8.243852436s, client: b, transaction: [{read: bob}, {append: zoe, element: "2.0.13.2"}, {append: bob, element: "2.0.13.3"}, {append: bob, element: "2.0.13.4"}]}
    - {at: 8.591979283s, client: b, transaction: [{append: ann, element: "2.0.14.1"}, {append: ann, element: "2.0.14.2"}]}
    - {at: 8.82401805s, client: a, transaction: [{read: bob}, {append: bob, element: "1.0.14.2"}, {append: zoe, element: "1.0.14.3"}]}
    - {at: 9.172260152s, client: b, transaction: [{read: zoe}, {append: bob, element: "2.0.15.2"}, {append: ann, element: "2.0.15.3"}]}
    - {at: 9.49996472s, client: a, transaction: [{read: kim}, {read: ann}, {append: kim, element: "1.0.15.3"}, {read: kim}]}
    - {at: 9.838511848s, client: c, transaction: [{read: ann}]}
    - {at: 10.247650297s, client: a, transaction: [{append: bob, element: "1.0.16.1"}, {read: zoe}, {read: ann}]}
    - {at: 10.920258771s, client: c, transaction: [{read: bob}, {read: bob}]}
    - {at: 11.48092978s, client: c, transaction: [{read: ann}, {append: kim, element: "3.0.18.2"}, {read: kim}]}
    - {at: 11.732715375s, client: c, transaction: [{read: bob}]}
    - {at: 12.072562652s, client: a, transaction: [{read: kim}, {read: bob}, {append: zoe, element: "1.0.19.3"}]}
    - {at: 12.359835801s, client: c, transaction: [{append: ann, element: "3.0.20.1"}, {read: bob}]}
    - {at: 12.820370441s, client: a, transaction: [{read: bob}, {append: zoe, element: "1.0.20.2"}, {read: bob}, {read: bob}]}
    - {at: 12.977699887s, client: c, transaction: [{read: ann}, {append: ann, element: "3.0.21.2"}, {read: bob}]}
    - {at: 13.250893134s, client: c, transaction: [{append: kim, element: "3.0.22.1"}, {append: bob, element: "3.0.22.2"}, {append: zoe, element: "3.0.22.3"}, {append: bob, element: "3.0.22.4"}]}
    - {at: 13.850733406s, client: c, transaction: [{read: ann}, {read: kim}]}
    - {at: 14.123742097s, client: a, transaction: [{read: bob}]}
    - {at: 14.176642374s, client: b, transaction: [{read: zoe}, {append: bob, element: "2.0.24.2"}]}
    - {at: 14.678388723s, client: b, transaction: [{append: zoe, element: "2.0.25.1"}]}
    - {at: 15.236477434s, client: a, transaction: [{append: kim, element: "1.0.24.1"}, {read: kim}, {read: ann}]}
    - {at: 15.354915482s, client: b, transaction: [{append: bob, element: "2.0.26.1"}, {read: bob}]}
    - {at: 15.750526224s, client: b, transaction: [{append: zoe, element: "2.0.27.1"}, {append: ann, element: "2.0.27.2"}, {read: kim}, {append: ann, element: "2.0.27.4"}]}
    - {at: 16.145483921s, client: b, transaction: [{read: ann}, {append: kim, element: "2.0.28.2"}, {append: zoe, element: "2.0.28.3"}, {append: ann, element: "2.0.28.4"}]}
    - {at: 16.225014192s, client: c, transaction: [{read: ann}, {append: bob, element: "3.0.28.2"}, {append: kim, element: "3.0.28.3"}, {append: ann, element: "3.0.28.4"}]}
    - {at: 17.424105477s, client: b, transaction: [{append: kim, element: "2.0.31.1"}, {append: ann, element: "2.0.31.2"}, {read: kim}]}
timeline:
  - {at: 2.274728s, partition: [[n3, n1], [n2]], for: 2.817943s}
  - {at: 3.820762s, crash: n1, keep: all, on-fsync: 3, when: before}
  - {at: 6.79698s, restart: n1}
  - {at: 7.020619s, crash: n3, keep: all, on-fsync: 1, when: before}
  - {at: 7.805359s, restart: n3}
  - {at: 8.633556s, crash: n2, keep: 1, on-fsync: 4, when: after}
  - {at: 10.246449s, partition: [[n3, n2], [n1]], for: 2.22884s}
  - {at: 10.937529s, restart: n2}
  - {at: 11.346319s, crash: n2, keep: 1, power: true, on-fsync: 4, when: before}
  - {at: 13.178438s, restart: n2}
  - {at: 13.802773s, partition: {cut: ["n3 -> n2", "n2 -> n3"]}, for: 1.785099s}
  - {at: 14.083348s, crash: n3, keep: 3, torn: true}
  - {at: 14.770525s, partition: [[n1], [n3, n2]], for: 977.224ms}
  - {at: 16.044248s, restart: n3}
until: 24s

expect:
  all: {ac5: holds}
