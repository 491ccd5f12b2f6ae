name: web-sessions
title: Where a user's session is stored, and who loses it
about: |
  Eight users log in at four web servers. Their sessions are in the memory of the server
  that each user always reaches (sticky: nginx's ip_hash, now a cookie), or that server
  copies them to all others (Tomcat's DeltaManager), or they are in a shared cache
  (tomcat-redis-session-manager, now Spring Session or Redisson). Then a machine
  crashes, just after a user has paid.
source: Apache Tomcat, Clustering and session replication

protocol: none
applications: {web: 4}
cluster: {tick: 100ms}
links: {kind: stream, delay: {uniform: [5ms, 15ms]}}
clients:
  - {name: ann, at: web1, retry: all, side: users}
  - {name: bob, at: web2, retry: all, side: users}
  - {name: eve, at: web3, retry: all, side: users}
  - {name: kim, at: web4, retry: all, side: users}
  - {name: lea, at: web1, retry: all, side: users}
  - {name: max, at: web2, retry: all, side: users}
  - {name: ned, at: web3, retry: all, side: users}
  - {name: pia, at: web4, retry: all, side: users}
workload:
  script:
    - {at: 1s, client: ann, write: ann, value: in}
    - {at: 1s, client: bob, write: bob, value: in}
    - {at: 1s, client: eve, write: eve, value: in}
    - {at: 1s, client: kim, write: kim, value: in}
    - {at: 1s, client: lea, write: lea, value: in}
    - {at: 1s, client: max, write: max, value: in}
    - {at: 1s, client: ned, write: ned, value: in}
    - {at: 1s, client: pia, write: pia, value: in}
    - {at: 4900ms, client: ann, write: ann, value: paid}
    - {at: 7700ms, client: ann, read: ann}
    - {at: 8s, client: bob, read: bob}
    - {at: 8s, client: eve, read: eve}
    - {at: 8s, client: kim, read: kim}
    - {at: 8s, client: lea, read: lea}
    - {at: 8s, client: max, read: max}
    - {at: 8s, client: ned, read: ned}
    - {at: 8s, client: pia, read: pia}
until: 12s

runs:
  sticky:
    title: in the memory of one web server
    # nginx's ip_hash, today a cookie of the load balancer: a server that crashes takes its users'
    # sessions with it.
    parameters: {sessions: sticky}
    timeline:
      - {at: 5s, crash: web1}
  thousand:
    title: the same with a thousand sessions
    # With four servers, one crash costs a quarter of all sessions.
    parameters: {sessions: sticky}
    check: {from: 999ms}
    workload:
      script: []
      random: {from: 1s, until: 6s, rate: 25/s, keys: 10000, mix: {write: 1}}
    timeline:
      - {at: 7s, crash: web1}
  rehashed:
    title: in the memory of one web server, and a balancer that redistributes the users
    # If a server is removed from nginx's list, users of other servers move, too. Consistent
    # hashing, or a server that stays listed as down, prevents it.
    parameters: {sessions: sticky, list: removed}
    applications: {balancer: lb}
    clients:
      - {name: ann, at: lb, side: users}
      - {name: bob, at: lb, side: users}
      - {name: eve, at: lb, side: users}
      - {name: kim, at: lb, side: users}
      - {name: lea, at: lb, side: users}
      - {name: max, at: lb, side: users}
      - {name: ned, at: lb, side: users}
      - {name: pia, at: lb, side: users}
    timeline:
      - {at: 5s, crash: web1}
  replicated:
    title: each web server copies its sessions to all others
    # Tomcat's DeltaManager copies sessions to all other servers: only changes made within the lag
    # are lost, at a cost of n - 1 messages per change.
    parameters: {sessions: replicated}
    timeline:
      - {at: 4850ms, partition: {isolate: web1}, for: 200ms}
      - {at: 5s, crash: web1}
  asynchronous:
    title: in a central cache that answers before its replica knows
    # tomcat-redis-session-manager, today Spring Session or Redisson: the web servers may crash, but
    # the cache may not, if its replica lags behind.
    protocol: primarybackup
    cluster: {nodes: [cache1, cache2]}
    parameters: {sessions: central, replication: async, takeover: timeout}
    check: {from: 4800ms, idle: 4, clients: 1, operations: 2, crashes: 1, cuts: 0}
    timeline:
      - {at: 3s, crash: web1}
      - {at: 4850ms, partition: {cut: [cache1 <-> cache2]}}
      - {at: 5s, crash: cache1}
  synchronous:
    title: in a central cache that answers only once its replica knows
    # Spring Session on a cache that waits for its replica: no session is lost, but without the
    # cache nobody is served.
    protocol: primarybackup
    cluster: {nodes: [cache1, cache2]}
    parameters: {sessions: central, replication: sync}
    timeline:
      - {at: 5s, crash: cache1}
      - {at: 10s, restart: cache1}

expect:
  sticky:
    linearizable: violated
    happens:
      - {lost: 2, phrase: the two sessions of the crashed server are lost}
      - {operation: read, value: in, count: 6, phrase: all others are still there}
  thousand:
    linearizable: any # nobody reads
    happens:
      - {operation: write, outcome: ok, count: "1000 ± 130", phrase: about a thousand users log in}
      - {lost: "250 ± 70", phrase: a quarter of the sessions are lost}
  rehashed:
    linearizable: violated
    happens:
      - {lost: 2, phrase: the two sessions of the crashed server are lost}
      - {operation: read, value: in, count: 3, phrase: three users of other servers have lost their sessions as well}
  replicated:
    linearizable: violated
    happens:
      - {lost: 1, phrase: what was acknowledged within the lag is lost}
      - {operation: read, value: in, count: 8, phrase: all are still logged in}
      - {note: copied, count: 24, phrase: each login causes three messages}
  asynchronous:
    linearizable: violated
    happens:
      - {lost: 1, phrase: what was acknowledged within the lag is lost}
      - {operation: read, value: in, count: 8, phrase: all are still logged in}
  synchronous:
    linearizable: holds
    availability: {users: 0%}
    happens: [{lost: 0, phrase: no session is lost}]
