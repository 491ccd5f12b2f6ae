name: paxos-returning-leader
title: A leader comes back with outdated votes just as its successor crashes
about: |
  A leader that is cut off goes on for a moment, and votes for writes that nobody else
  receives. Meanwhile the others elect a new leader, which proposes other writes in the
  same slots. Then that one crashes as the first comes back. The next leader finds two
  different votes for one slot, or lacks what the others have executed. Here that
  happens every two seconds, in two ways: the first leader crashes too and comes back
  with nothing but its disk, or it has kept trying to lead all the time.
source: Lamport, Paxos Made Simple (2001), section 2.2

protocol: paxos
parameters: {prevote: off, electionTimeout: 3}
cluster: {nodes: 3, tick: 50ms}
links: {delay: {uniform: [10ms, 30ms]}}
clients:
  - {name: a, count: 12, at: n1, timeout: 400ms, retry: all}
  - {name: b, count: 12, at: n2, timeout: 400ms, retry: all}
  - {name: c, count: 12, at: n3, timeout: 400ms, retry: all}
workload:
  random: {from: 500ms, until: 58s, rate: 10/s, keys: 40, mix: {read: 1, write: 9}}
timeline:
  - {at: 1s, say: "A leader is elected, and 36 clients write through it."}
  - at: 1400ms
    ask: "The leader is cut off, and the next one crashes as soon as it leads. Two nodes may have voted for different writes in one slot. Which one may the third leader propose there?"
    answer: "The one from the higher ballot: only that one can have been chosen. The other got no vote but the old leader's."
  - {at: 1500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 1640ms, crash: leader}
  - {at: 1650ms, crash: leader}
  - {at: 2400ms, restart: all}
  - {at: 3500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 4090ms, crash: leader}
  - {at: 4500ms, restart: all}
  - {at: 5s, say: "The same happens over and over: no slot ever gets two values."}
  - {at: 5500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 5640ms, crash: leader}
  - {at: 5650ms, crash: leader}
  - {at: 6400ms, restart: all}
  - {at: 7500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 8090ms, crash: leader}
  - {at: 8500ms, restart: all}
  - {at: 9500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 9640ms, crash: leader}
  - {at: 9650ms, crash: leader}
  - {at: 10400ms, restart: all}
  - {at: 11500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 12090ms, crash: leader}
  - {at: 12500ms, restart: all}
  - {at: 13500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 13640ms, crash: leader}
  - {at: 13650ms, crash: leader}
  - {at: 14400ms, restart: all}
  - {at: 15500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 16090ms, crash: leader}
  - {at: 16500ms, restart: all}
  - {at: 17500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 17640ms, crash: leader}
  - {at: 17650ms, crash: leader}
  - {at: 18400ms, restart: all}
  - {at: 19500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 20090ms, crash: leader}
  - {at: 20500ms, restart: all}
  - {at: 21500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 21640ms, crash: leader}
  - {at: 21650ms, crash: leader}
  - {at: 22400ms, restart: all}
  - {at: 23500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 24090ms, crash: leader}
  - {at: 24500ms, restart: all}
  - {at: 25500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 25640ms, crash: leader}
  - {at: 25650ms, crash: leader}
  - {at: 26400ms, restart: all}
  - {at: 27500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 28090ms, crash: leader}
  - {at: 28500ms, restart: all}
  - {at: 29500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 29640ms, crash: leader}
  - {at: 29650ms, crash: leader}
  - {at: 30400ms, restart: all}
  - {at: 31500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 32090ms, crash: leader}
  - {at: 32500ms, restart: all}
  - {at: 33500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 33640ms, crash: leader}
  - {at: 33650ms, crash: leader}
  - {at: 34400ms, restart: all}
  - {at: 35500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 36090ms, crash: leader}
  - {at: 36500ms, restart: all}
  - {at: 37500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 37640ms, crash: leader}
  - {at: 37650ms, crash: leader}
  - {at: 38400ms, restart: all}
  - {at: 39500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 40090ms, crash: leader}
  - {at: 40500ms, restart: all}
  - {at: 41500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 41640ms, crash: leader}
  - {at: 41650ms, crash: leader}
  - {at: 42400ms, restart: all}
  - {at: 43500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 44090ms, crash: leader}
  - {at: 44500ms, restart: all}
  - {at: 45500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 45640ms, crash: leader}
  - {at: 45650ms, crash: leader}
  - {at: 46400ms, restart: all}
  - {at: 47500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 48090ms, crash: leader}
  - {at: 48500ms, restart: all}
  - {at: 49500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 49640ms, crash: leader}
  - {at: 49650ms, crash: leader}
  - {at: 50400ms, restart: all}
  - {at: 51500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 52090ms, crash: leader}
  - {at: 52500ms, restart: all}
  - {at: 53500ms, partition: {isolate: leader}, for: 150ms}
  - {at: 53640ms, crash: leader}
  - {at: 53650ms, crash: leader}
  - {at: 54400ms, restart: all}
  - {at: 55500ms, partition: {isolate: leader}, for: 600ms}
  - {at: 56090ms, crash: leader}
  - {at: 56500ms, restart: all}
until: 60s
deadline: 1s
check: {from: 499ms} # before the clients start; later, dozens of open requests slow the search
swarm: {faults: [partition, crash], from: 1s, until: 56s, every: [50ms, 800ms], last: [50ms, 900ms]}

expect:
  all:
    agreement: holds
    p2c: holds
    linearizable: holds
    durability: holds
    happens:
      - {note: leading, count: ">= 10", phrase: one leader follows the other}
      - {operation: write, outcome: ok, count: ">= 500", phrase: writes succeed between the faults}
