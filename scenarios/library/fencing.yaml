name: fencing
title: A paused lock holder, and the resource that refuses its late writes
about: |
  Ann and Bob share a lock kept by a consensus protocol, so it is never granted twice by
  mistake. It expires after two seconds without a heartbeat. Then Ann's machine
  pauses for five: garbage collection, a suspended laptop, a virtual machine being
  migrated. When it resumes it does not know that time has passed, and writes. No lock
  can prevent that, but the account can: each grant has a number, and the account
  refuses any number lower than the highest it has seen. Such a number is called a
  fencing token.
source: Kleppmann, How to do distributed locking (2016); Burrows, The Chubby lock service (OSDI 2006), section 2.4 (sequencers)

protocol: zab
parameters: {hold: 20}
applications: {lock: [ann, bob], resource: account}
cluster: {nodes: [z1, z2, z3], tick: 200ms}
links: {delay: {uniform: [1ms, 5ms]}}
timeline:
  - {at: 6s, pause: ann, for: 5s}
  - {at: 14s, pause: bob, for: 5s}
until: 25s
check: {from: 5900ms, idle: 6}

runs:
  unfenced:
    title: the account accepts every write
    parameters: {fence: off}
  fenced:
    title: the account checks the fencing tokens
    parameters: {fence: on}

expect:
  all: {linearizable: any, lock: violated}
  unfenced:
    fencing: violated
    happens: [{note: admitted, count: ">= 20", phrase: the account is written to}]
  fenced:
    fencing: holds
    happens: [{note: token-rejected, phrase: the account refuses an old token}]
