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
  plain:
    title: users who only browse get a plain page
    parameters: {overload: plain}
    check: {clients: 4}

expect:
  wait:
    linearizable: any
    availability: {users: "<= 20%"}
    happens: [{note: degraded, count: 0, phrase: nobody gets a plain page}]
  plain:
    linearizable: violated
    availability: {users: {write: ">= 99%", read: ">= 99%"}}
    happens: [{note: degraded, count: ">= 1000", phrase: most readers get a plain page}]
