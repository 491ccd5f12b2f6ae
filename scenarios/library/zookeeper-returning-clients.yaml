name: zookeeper-returning-clients
title: What clients find after they, or their server, were away
about: |
  A client keeps its session when it changes servers, and with it its watches: it names
  the last change it has seen, and is told at once if something has happened since. A
  server that lags far behind gets a snapshot instead of the changes, and cannot notify
  anybody of them: so its clients have to reconnect as well. And a transaction that
  fails leaves nothing behind.
source: Hunt, Konar, Junqueira, Reed, ZooKeeper (USENIX ATC 2010), section 2.2 and 4.4; Apache ZooKeeper, Programmer's Guide, Watches

protocol: zookeeper
cluster: {nodes: [s1, s2, s3], tick: 100ms}
links: {delay: {uniform: [1ms, 4ms]}}
until: 16s
swarm: {faults: [partition, crash, pause], from: 2s, until: 10s}

runs:
  children:
    title: instances come and go while a balancer is away
    applications: {balancer: lb, web: 4}
    parameters: {sessions: sticky, registry: keep-last}
    clients: [{name: user, count: 2, at: lb, timeout: 500ms}]
    workload:
      random: {from: 3s, until: 12s, rate: 2/s, keys: [lamp, chair, table]}
    timeline:
      - {at: 0s, crash: [web3, web4]}
      - {at: 4s, say: "The balancer has found two instances, and watches the list. Now it loses its connection, and two more are started."}
      - {at: 4s, partition: {cut: [lb <-> s1, lb <-> s2, lb <-> s3]}, for: 1500ms}
      - {at: 4100ms, restart: [web3, web4]}
      - at: 5500ms
        ask: "Who tells the balancer that there are four instances?"
        answer: "The server that it reconnects to. The balancer names the last change it has seen, and the list has changed since."
      - {at: 8s, say: "The balancer sends users to all four."}
  together:
    title: transactions that fail when most of the work is done
    applications: {web: [ann, bob, kim]}
    clients:
      - {name: a, at: ann, timeout: 2s}
      - {name: b, at: bob, timeout: 2s}
      - {name: k, at: kim, timeout: 2s}
    workload:
      random: {from: 1s, until: 11s, rate: 20/s, keys: 40, mix: {transaction: 1}}
    timeline:
      - {at: 1s, say: "Ann, Bob and Kim append to lists and read them, often several in one transaction. Many lists do not exist yet."}
      - at: 3s
        ask: "A transaction has made sure that a list does not exist by creating and deleting it. Then it finds that another list has changed meanwhile. What is left of it?"
        answer: "Nothing: its steps are undone, the last one first."
      - {at: 10s, say: "No list contains anything that a failed transaction appended."}
  snapshot:
    title: a server gets a snapshot while its client waits for news
    applications: {balancer: lb, web: 4}
    parameters: {sessions: sticky, registry: keep-last, commitLogCount: 1, syncLimit: 2, minSessionTimeout: 40}
    clients: [{name: user, count: 2, at: lb, timeout: 500ms}]
    workload:
      random: {from: 3s, until: 12s, rate: 2/s, keys: [lamp, chair, table]}
    timeline:
      - {at: 0s, crash: web4}
      - {at: 0s, partition: {cut: [lb <-> s1, lb <-> s3]}}
      - {at: 4s, say: "The balancer reaches only s2, and watches the list there. s2 is cut off for a moment, and its clients do not notice."}
      - {at: 4s, partition: {cut: [s2 <-> s1, s2 <-> s3]}, for: 600ms}
      - {at: 4s, restart: web4}
      - at: 4600ms
        ask: "Meanwhile another instance has registered, and s2 gets a snapshot that includes it. How does the balancer learn of it?"
        answer: "s2 does not know what has changed. So it closes the connection, and the client reconnects and names its watches again."
      - {at: 8s, say: "The balancer sends users to all four."}
  slow:
    title: a client is back just in time, and the disks are slow
    applications: {web: [ann, bob, kim]}
    parameters: {commitLogCount: 1, syncLimit: 20}
    clients:
      - {name: a, at: ann, timeout: 4s}
      - {name: b, at: bob, timeout: 4s}
    workload:
      script:
        - {at: 2s, client: a, write: x, value: first}
        - {at: 8s, client: a, write: x, value: second}
        - {at: 9s, client: b, read: x}
        - {at: 13s, client: a, write: x, value: third}
        - {at: 13100ms, client: b, write: y, value: fourth}
    timeline:
      - {at: 3s, say: "Ann loses contact with the service. Her session lasts for two seconds after she was last heard from."}
      - {at: 3s, partition: {cut: [ann <-> s1, ann <-> s2, ann <-> s3]}, for: 1600ms}
      - {at: 4500ms, disk: [s1, s2, s3], slow: 1s, for: 800ms}
      - at: 5500ms
        ask: "She is back in time, but the disks take a second to record it. Before they have, the leader ends her session. Is it over?"
        answer: "No. The proposal names the connection that the leader knew of, and the log has a newer one before it."
      - {at: 10s, say: "Kim is switched off, and s1 is cut off. Later it gets a snapshot in which her session has expired."}
      - {at: 10s, crash: kim}
      - {at: 10s, partition: {cut: [s1 <-> s2, s1 <-> s3]}, for: 4s}
    until: 18s

expect:
  all:
    single-system-image: holds
    convergence: holds
  children:
    linearizable: any # each web server has its own memory
    convergence: any
    happens:
      - {note: discovered, text: "4", phrase: the balancer finds the new instances}
  together:
    linearizable: any # it is about single keys
    strict-serializable: holds
    happens: [{operation: transaction, outcome: ok, count: ">= 100", phrase: transactions succeed}]
  snapshot:
    linearizable: any
    convergence: any
    happens:
      - {note: discovered, text: "4", phrase: the balancer finds the new instances}
  slow:
    linearizable: holds
    happens:
      - {note: expiry-learned, count: 0, phrase: no session expires while its client is there}
