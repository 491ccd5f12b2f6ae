name: two-thousand-machines
title: Two thousand machines must learn of one change
about: |
  A shop runs on two thousand machines, and a switch must be changed on all of them
  without a restart. That is what a configuration centre is for. Apollo, the successor
  of disconf, notifies its clients of a change within about a second, and a client that
  misses the message polls every five minutes. So there are two figures: how long it
  takes until 99% of the machines know, with and without the message.
source: Apollo, design of its Java client

protocol: zookeeper
applications: {publisher: admin, subscriber: 2000}
cluster: {nodes: 3, tick: 1s}
links: {delay: {uniform: [2ms, 10ms]}}
parameters: {publish: 10}

runs:
  told:
    title: the service notifies every machine
    topics:
      configuration centre: "Apollo's clients wait for a message, and 99% of them know within about a second, even if a server crashes just then."
    parameters: {changes: 2}
    timeline:
      - {at: 5s, say: "Each machine is connected to one of three servers, and watches the switch."}
      - {at: 9s, crash: [subscriber1, subscriber2, subscriber3, subscriber4, subscriber5]}
      - {at: 9990ms, crash: a-follower}
      - at: 10s
        ask: "The switch is changed, and at the same moment one of the servers crashes. When do its 667 machines learn of the change?"
        answer: "A second later: each notices that its server is gone, connects to the next one, and is told what it has missed."
      - {at: 15s, restart: all}
      - {at: 22s, say: "With all servers up, the second change has reached everybody within a few hundredths of a second."}
    until: 24s
  asks:
    title: every machine polls every five minutes
    topics:
      configuration centre: "Without the message it takes almost five minutes, the polling interval."
    protocol: primarybackup
    parameters: {changes: 1, poll: 300}
    timeline:
      - {at: 5s, say: "Now nobody notifies the machines. Each polls on its own, at least every five minutes."}
      - at: 10s
        ask: "The switch is changed. When do 99% of the machines know?"
        answer: "After more than four minutes. Some poll right away, but the last percent had polled just before the change."
      - {at: 10m, say: "Polling every second would be faster, but would mean two thousand requests a second, nearly all in vain."}
    until: 11m

expect:
  all:
    linearizable: any # versions are checked, and not what clients see
    versions-all: any
    versions-monotone: holds
    versions-latest: holds
    happens: [{note: learned, count: ">= 4000", phrase: all machines learn of a change}]
  told:
    versions-latest: any # the run ends too early to ask
    waits: [{since: published, until: learned, of: 99%, longest: "<= 1500ms"}]
    happens: [{note: leading, count: 1, phrase: the leader stays}]
  asks:
    waits:
      - {since: published, until: learned, of: 99%, longest: "4m30s ± 30s"}
      - {since: published, until: learned, longest: "<= 5m"}
