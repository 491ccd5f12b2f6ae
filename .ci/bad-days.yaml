name: bad-days
title: Slow disks and thin links, on real processes
about: |
  Nothing is broken, so no leader may be deposed. The writes are limited by clients / latency, or by bandwidth / size
  of a write. Each run must complete half of that limit, which leaves room for a busy machine.

parameters: {syncLimit: 50, initLimit: 100}
cluster: {nodes: [s1, s2, s3], tick: 100ms}
links: {delay: 200us}

runs:
  one-writer:
    title: "fsyncs of 2 s, while the bootstrap label is saved: three in a row would exceed syncLimit"
    protocol: zab
    clients: [{name: c, at: s1, timeout: 20s}]
    workload: {random: {from: 3s, until: 25s, rate: 2/s, keys: 1, mix: {write: 1}}}
    timeline: [{at: 3s, disk: [s1, s2, s3], slow: 2s, for: 22s}]
    until: 25100ms

  many-writers:
    title: "fsyncs of 1 s and 100 writers: a write is a sync and a multi, each of which may wait for an earlier fsync"
    protocol: zookeeper
    applications: {web: [app]}
    clients: [{name: c, count: 100, at: app, timeout: 20s}]
    workload: {random: {from: 3s, until: 19s, rate: 30/m, keys: 1000, mix: {write: 1}}}
    timeline: [{at: 3s, disk: [s1, s2, s3], slow: 1s, for: 16s}]
    until: 19100ms

  thin-links:
    title: "links of 100 KB/s, and writes of 10 KB"
    protocol: zookeeper
    applications: {web: [app]}
    clients: [{name: c, count: 10, at: app, timeout: 20s}]
    workload: {random: {from: 3s, until: 15s, rate: 1/s, keys: 100, size: 10000, mix: {write: 1}}}
    timeline: [{at: 3s, links: {bandwidth: 100KB/s}}]
    until: 15s

expect:
  one-writer:
    happens:
      - {note: leading, count: 1, phrase: one leader serves throughout}
      - {operation: write, outcome: ok, count: ">= 5", phrase: half of 22 s / 2 s writes succeed}
  many-writers:
    happens:
      - {note: leading, count: 1, phrase: one leader serves throughout}
      - {operation: write, outcome: ok, count: ">= 200", phrase: half of 100 * 16 s / 4 s writes succeed}
  thin-links:
    happens:
      - {note: leading, count: 1, phrase: one leader serves throughout}
      - {operation: write, outcome: ok, count: ">= 60", phrase: half of 12 s * 100 KB/s / 10 KB writes succeed}
