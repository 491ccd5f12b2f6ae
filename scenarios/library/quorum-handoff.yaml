name: quorum-handoff
title: A fallback node hands over a hint while the next one is being written
about: |
  A fallback node keeps the writes that did not reach an owner as hints, and drops a hint
  once the owner has it. Meanwhile the key is written again, and again the owner is
  unreachable: there is now a newer hint for the same owner and key, still on its way to
  the disk. When the owner confirms the older one, the fallback node must not drop both.
  Nothing else would bring the newer value to the owner here: replica synchronization
  and read repair are off.
source: DeCandia et al., Dynamo (2007), section 4.6

protocol: quorumstore
parameters: {n: 3, r: 2, w: 2, conflicts: logical, writeback: off, read_repair: off, sync_every: 0, handoff_every: 5, timeout: 8}
# The ring gives x to n1, n2 and n3; n4 stands in for them.
cluster: {nodes: 4, tick: 100ms, disk: {latency: {constant: 1ms}}}
links: {delay: 10ms, client-delay: 200us}
clients:
  - {name: writer, at: n1, timeout: 2s}
  - {name: reader, at: n3, timeout: 2s}
initial: {x: first}
workload:
  script:
    - {at: 3s, client: writer, write: x, value: older}
    - {at: 6s, client: writer, write: x, value: newer}
    - {at: 14s, client: reader, read: x}
timeline:
  - {at: 2s, say: "n3, an owner of x, is cut off. The writer writes \"older\": n1 and n2 have it, and n4 keeps a hint for n3."}
  - {at: 2s, partition: {isolate: n3}, for: 3950ms}
  - {at: 5950ms, say: "n4 can reach n3 again, but n1 and n2 cannot yet. n4's disk is slow. The writer writes \"newer\", and n4 must keep that for n3, too."}
  - {at: 5950ms, partition: {cut: [n1 <-> n3, n2 <-> n3]}, for: 3s}
  - {at: 5960ms, disk: n4, slow: 3s, for: 1s}
  - at: 7s
    ask: "n4 has offered \"older\" to n3, and n3 confirms that it has it. \"newer\" is not on n4's disk yet. May n4 record that it has handed over its hint for n3?"
    answer: "No. On disk that record would come after \"newer\", and after a restart it would mean that \"newer\" was handed over. n4 keeps the hint until it can tell the two apart."
  - {at: 7100ms, say: "n4 crashes, with everything it has written on its disk, and is back at once."}
  - {at: 7100ms, crash: n4, keep: all}
  - {at: 7200ms, restart: n4}
  - {at: 10s, say: "n3 has received \"newer\" from n4."}
until: 20s
deadline: 1s

expect:
  all:
    linearizable: holds
    convergence: holds
    happens:
      - {note: hint-stored, node: n4, phrase: n4 keeps a write for n3}
      - {note: hint-delivered, node: n4, phrase: and hands it over}
      - {lost: 0, phrase: no acknowledged write is lost}
