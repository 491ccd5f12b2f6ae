name: job-takeover
title: "Taking over a job from a silent worker"
about: |
  The workers ann and bob share a job that sends an invoice. A row in a database names the
  worker that is running it. If that worker is silent for three seconds, the other takes
  over. But a silent worker has not always crashed.
conclusion: >-
  A scheduler cannot tell a slow worker from a dead one, so a job may run twice and must
  be idempotent.
source: Beyer et al., Site Reliability Engineering (2016), chapter 24; Apache ShardingSphere ElasticJob, issue 114

protocol: primarybackup
parameters: {every: 10, takes: 2, job_timeout: 6}
applications: {job: [ann, bob], outside: mail}
cluster: {nodes: [db], tick: 500ms}
links:
  delay: 10ms
  between: [{from: bob, to: db, delay: 30ms}] # So ann claims the job first with every seed.
until: 14s
check: {from: 450ms, every: 1, ticks: 1, cuts: 0, fires: "poll,run,stale", hints: all, idle: 6, endings: 0}

runs:
  pause:
    title: "a worker pauses"
    topics:
      distributed scheduler: "A paused worker finishes a job that another one has already run. A scheduler that never misses a job sometimes repeats one."
      Elastic-Job: "Elastic-Job, today ElasticJob 3: a worker that ZooKeeper no longer hears from goes on, and its shard is processed twice."
    protocol: zookeeper
    timeline:
      - {at: 5300ms, pause: ann, for: 5s}
      - say: "Here the row is in ZooKeeper, as in ElasticJob. ann has claimed the run that is due at 5 s. In the middle of it, ann pauses, as in a long garbage collection."
        shows: {note: due, slot: 5000}
        never: {note: performed}
      - on: {note: performed, slot: 5000}
        ask: "bob has taken over and sent the invoice, with a RunRequest to the mail server. What will ann do when it resumes?"
        shows: {receive: RunRequest, from: bob}
        choices:
          - text: "Stop, since the row names bob"
            why: "ann has not read that yet. Even a check just before sending could be followed by a pause."
          - text: "Send the invoice, too"
            correct: true
            why: "ann continues where it stopped, and does not know that it was replaced."
      - on: {note: performed, slot: 5000}
        say: "The invoice goes out twice. The row in ZooKeeper was consistent all along, but it cannot control what a worker does elsewhere."
        shows: {receive: RunRequest, from: ann}
  clocks:
    title: "a clock is ahead"
    topics:
      Quartz: "Quartz, today often XXL-JOB: schedulers compare clocks, and if one is ahead a job runs twice."
    parameters: {timeout_clock: worker, takes: 1}
    check: {job_timeout: 1, ticks: 2, fires: "poll,run", idle: 5}
    until: 8s
    timeline:
      - {at: 5300ms, clock: bob, jump: 4s}
      - say: "Now workers compare the owner's timestamp in the row with their own clock, as in Quartz. While ann is working, bob's clock is set forward by four seconds."
      - on: {note: performed, slot: 5000, count: 2}
        say: "By bob's clock ann was silent for too long, so bob took over. The invoice has gone out twice, although nobody crashed or paused."
        shows: [{receive: RunRequest, from: ann}, {receive: RunRequest, from: bob}]
  idempotent:
    title: "the mail server remembers"
    topics:
      distributed scheduler: "With idempotent jobs this does no harm: each takes effect once."
      ZooKeeper solves data consistency: "ZooKeeper knows who runs a job, but the job's target must still make sure that it takes effect only once."
    protocol: zookeeper
    parameters: {once: on}
    until: 39s # Whether a run is missed is decided only long after the last fault.
    timeline:
      - {at: 5300ms, pause: ann, for: 5s}
      - on: {note: performed, slot: 5000}
        say: "Again ann is paused, and bob sends the invoice. Its RunRequest carries the due time, 5 s. This time the mail server remembers which due times it has handled."
        shows: {receive: RunRequest, from: bob}
      - on: {receive: RunRequest, from: ann, with: {Instant: 5s}}
        say: "ann's RunRequest carries the same due time, so no second invoice goes out. The job is now idempotent: repeating it changes nothing. The scheduler ensures at least once, and the receiver at most once."
        never: {note: performed, slot: 5000}

expect:
  all: {linearizable: any, job: violated}
  idempotent: {job: holds}
