# seed: 4778
#
# A participant that only reads votes without writing to its log, and the transaction commits.
# The participant restarts and receives a late duplicate of Prepare. It used to log and report the
# decision to abort, which contradicts the commit (ac1).
name: "paxoscommit-reader-refuses-a-late-prepare"
title: "A read-only participant gets a late duplicate of Prepare after its restart"
about: "A sweep of list-append with held messages, after shrinking."
source: "sweep of the library"
runs:
  paxos-commit:
    title: "Paxos Commit"
    protocol: "paxoscommit"
    parameters: {"faults": "1", "ranges": "h,p"}
    cluster: {"nodes": ["n1", "n2", "n3"], "tick": "100ms", "disk": {"latency": {"uniform": ["1.987ms", "7.948ms"]}}, "clocks": {}}
    links: {"kind": "datagram", "between": [], "stream-timeout": "500ms", "dial-timeout": "100ms", "client-delay": {"constant": "200\u00b5s"}, "client-loss": "0ppm", "delay": {"lognormal": {"median": "748\u00b5s", "sigma": 0.332}}, "loss": "0ppm", "duplicate": "300000ppm", "reorder": {"chance": "0ppm", "delay": {"uniform": ["1ms", "20ms"]}}, "corrupt": "0ppm", "bandwidth": 0}
    clients:
      - {"name": "a", "side": "n1", "timeout": "2s", "at": "n1", "retry": []}
      - {"name": "b", "side": "n2", "timeout": "2s", "at": "n2", "retry": []}
      - {"name": "c", "side": "n3", "timeout": "2s", "at": "n3", "retry": []}
    initial: {}
    workload:
      script:
        - {"at": "500ms", "client": "a", "transaction": [{"append": "ann", "element": "first"}, {"append": "kim", "element": "first"}, {"read": "zoe"}]}
        - {"at": "1.311756593s", "client": "b", "transaction": [{"append": "zoe", "element": "2.0.7.1"}, {"append": "ann", "element": "2.0.7.2"}]}
      random: []
    timeline:
      - {"at": "500ms", "hold": [["n1"], ["rest"]], "first": 8, "copy": true, "for": "3.345348s"}
      - {"at": "508.661837ms", "partition": [["n2"], ["rest"]], "for": "500.823ms"}
      - {"at": "865.035ms", "hold": {"cut": ["n2 -> n3", "n1 -> n3"]}, "first": 16, "for": "4.757871s"}
      - {"at": "1.63427s", "disk": "n3", "fail-fsync": true}
      - {"at": "2.855646s", "restart": "n3"}
    until: "3.884s"
    deadline: "1s"
expect:
  paxos-commit:
    linearizable: "any"
    serializable: "holds"
    strict-serializable: "holds"
    availability: {}
    waits: []
    happens: []
