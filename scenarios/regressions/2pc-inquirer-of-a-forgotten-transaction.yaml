# seed: 100484
#
# A participant asks its peers for the outcome of a transaction. A peer that has not voted
# aborts the transaction, and replies once the abort is on its disk. Before that fsync
# completes, all participants acknowledge the transaction and the peer forgets it. The
# peer used to reply with an empty decision, which made the inquirer panic.
name: "2pc-inquirer-of-a-forgotten-transaction"
title: "A peer forces its answer to an inquiry while all acknowledge and forget the transaction"
about: "Seed 100484 of a sweep of 2pc-in-doubt-inquiry, after shrinking."
source: "sweep of the library"
runs:
  bank:
    title: "the answer is on disk when nobody needs it any more"
    protocol: "twopc"
    parameters: {"inquiry": "cooperative", "ranges": "h,p", "snapshot_every": "50"}
    cluster:
      nodes: ["North", "South", "Head"]
      tick: "200ms"
      disk:
        latency:
          uniform: ["4.897ms", "19.588ms"]
      clocks:
        North: {"skew": "0s", "drift": "0ppm"}
        South: {"skew": "0s", "drift": "0ppm"}
        Head: {"skew": "0s", "drift": "0ppm"}
    links:
      kind: "datagram"
      delay:
        lognormal: {"median": "1.238ms", "sigma": 0.272}
      loss: "20000ppm"
      duplicate: "20000ppm"
      reorder:
        chance: "50000ppm"
        delay:
          uniform: ["1ms", "20ms"]
      corrupt: "0ppm"
      bandwidth: 0
      between: []
      stream-timeout: "1s"
      dial-timeout: "200ms"
      client-delay:
        uniform: ["100µs", "500µs"]
      client-loss: "10316ppm"
    clients:
      - {"name": "c1", "at": "North", "side": "North", "timeout": "2s", "retry": ["South", "Head"]}
      - {"name": "c2", "at": "South", "side": "South", "timeout": "2s", "retry": ["Head", "North"]}
      - {"name": "c3", "at": "Head", "side": "Head", "timeout": "2s", "retry": []}
    initial: {"anna": "100", "bert": "100", "john": "100", "kate": "100", "paul": "100", "rosa": "100"}
    workload:
      script:
        - {"at": "6.0185861s", "client": "c2", "transfer": {"from": "kate", "to": "rosa", "amount": 7}}
        - {"at": "6.086449121s", "client": "c3", "read": "paul"}
        - {"at": "6.284336788s", "client": "c1", "read": "kate"}
        - {"at": "6.362172084s", "client": "c3", "read": "john"}
        - {"at": "6.371551563s", "client": "c2", "transfer": {"from": "bert", "to": "anna", "amount": 7}}
        - {"at": "7.503615025s", "client": "c1", "transfer": {"from": "john", "to": "paul", "amount": 6}}
        - {"at": "7.505849436s", "client": "c2", "read": "bert"}
        - {"at": "7.630126468s", "client": "c3", "transfer": {"from": "paul", "to": "kate", "amount": 5}}
        - {"at": "7.686766511s", "client": "c2", "transfer": {"from": "bert", "to": "kate", "amount": 1}}
        - {"at": "7.824143944s", "client": "c1", "transfer": {"from": "bert", "to": "anna", "amount": 2}}
        - {"at": "7.940264351s", "client": "c3", "transfer": {"from": "kate", "to": "bert", "amount": 6}}
        - {"at": "7.975776793s", "client": "c2", "transfer": {"from": "bert", "to": "paul", "amount": 4}}
        - {"at": "8.544840094s", "client": "c1", "transfer": {"from": "anna", "to": "paul", "amount": 6}}
        - {"at": "8.57047775s", "client": "c2", "transfer": {"from": "kate", "to": "paul", "amount": 4}}
        - {"at": "8.681439336s", "client": "c3", "transfer": {"from": "kate", "to": "anna", "amount": 3}}
        - {"at": "8.843087164s", "client": "c1", "transfer": {"from": "john", "to": "anna", "amount": 4}}
      random: []
    timeline:
      - {"at": "3.389197s", "crash": "North", "keep": "all", "torn": true, "power": false}
      - {"at": "6.309267s", "restart": "North"}
      - {"at": "6.801693s", "crash": "Head", "keep": 0, "torn": true, "power": false}
      - {"at": "7.805678s", "restart": "Head"}
      - {"at": "7.968294s", "crash": "South", "keep": 1, "torn": true, "power": false}
      - {"at": "10.403897s", "partition": [["North"], ["Head", "South"]], "for": "2.475354s"}
      - {"at": "10.791067s", "restart": "South"}
      - {"at": "11.069506s", "pause": "South", "for": "2.190733s"}
    until: "15s"
    deadline: "3s"
expect:
  bank:
    linearizable: "holds"
    availability: {}
    waits: []
    happens: []
