name: overload
title: Ten times the load, and a plain page for those who only look
about: |
  A web server can serve twenty requests a second, but forty users send two hundred. One
  request in twenty is an order; the others only browse. A shop that treats all requests
  alike serves nobody in time. Basically available (the BA of BASE) means that it keeps
  what matters, and gives a plain page for the rest (Hystrix, today Sentinel and
  Resilience4j).
source: "Pritchett, BASE: An Acid Alternative (2008); Beyer et al., Site Reliability Engineering (2016), chapter 21, Handling Overload"

protocol: primarybackup
parameters: {capacity: 2}
applications: {web: [shop]}
cluster: {nodes: [db1, db2], tick: 100ms}
clients: [{name: user, count: 40, at: shop, timeout: 1s, side: users}]
initial: {lamp: 20, chair: 50, table: 90, sofa: 300}
workload:
  random: {from: 1s, until: 11s, rate: 5/s, keys: [lamp, chair, table, sofa], mix: {read: 19, write: 1}}
until: 15s

runs:
  wait:
    title: everybody waits in one queue
    topics:
      BASE, basically available: "Ten times the load, and everybody in one queue: nobody is served in time."
    timeline:
      - {at: 1s, say: "Two hundred requests a second come to a shop that can serve twenty."}
      - at: 3s
        ask: "Nothing is broken. How many orders succeed?"
        answer: "Hardly any. The queue is so long that users have given up by the time they are served, and the work is wasted."
      - {at: 8s, say: "Everybody tries again, so the queue never gets shorter."}
  plain:
    title: users who only browse get a plain page
    topics:
      BASE, basically available: "Hystrix, today Sentinel or Resilience4j: orders go through, and users who only browse get a plain page."
    parameters: {overload: plain}
    check: {clients: 4}
    timeline:
      - {at: 1s, say: "The same load. When the queue is full, readers get a plain page, which costs nothing."}
      - at: 1s
        ask: "Which of the two hundred requests a second matter most?"
        answer: "The ten orders. There is room for them, and for ten readers as well."
      - {at: 8s, say: "Every order succeeds, and every reader gets an answer, though for most it is the plain page: wrong, but knowingly so."}

expect:
  wait:
    linearizable: any
    availability: {users: "<= 20%"}
    happens: [{note: degraded, count: 0, phrase: nobody gets a plain page}]
  plain:
    linearizable: violated
    availability: {users: {write: ">= 99%", read: ">= 99%"}}
    happens: [{note: degraded, count: ">= 1000", phrase: most readers get a plain page}]
