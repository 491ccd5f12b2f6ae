name: scheduled-jobs
title: A job that must run once a second, on one machine and on two
about: |
  A crontab runs its jobs on one machine. A scheduler for several machines keeps a
  database row for each job: the machine that advances the row to the next scheduled
  time runs the job for that time. If it is silent for two seconds, another machine runs
  the job. So no run is missed, but some are repeated, unless the job itself is
  idempotent. Quartz, XXL-JOB and ElasticJob work like that, and the documentation of
  Kubernetes' CronJob warns of the same.
source: Beyer et al., Site Reliability Engineering (2016), chapter 24; the Quartz documentation on clustering

protocol: primarybackup
parameters: {every: 10, takes: 3, job_timeout: 20}
applications: {job: [ann, bob], outside: world}
cluster: {nodes: [db1, db2, db3], tick: 100ms}
links: {delay: {uniform: [1ms, 5ms]}}
until: 32s

runs:
  crontab:
    title: one machine, which is down for a while
    # A machine that is down runs none of its jobs, nobody is told, and somebody has to run them by
    # hand. Kubernetes' CronJob at least starts them on any machine that is up.
    parameters: {schedule: alone}
    applications: {job: ann}
    until: 31900ms
    timeline:
      - {at: 5700ms, crash: ann}
      - {at: 10700ms, restart: ann}
  fifty-jobs:
    title: fifty jobs on one machine, which is down for two minutes
    # All jobs of a crontab depend on one machine: fifty jobs a minute and two minutes of downtime
    # make a hundred missed runs.
    parameters: {schedule: alone, shards: 50, every: 240, takes: 1}
    applications: {job: ann}
    cluster: {tick: 250ms}
    until: 290s
    timeline:
      - {at: 110s, crash: ann}
      - {at: 230s, restart: ann}
  two-crontabs:
    title: the same crontab on two machines
    # The same crontab on two machines runs everything twice.
    parameters: {schedule: alone}
    check: {from: 90ms, every: 1, ticks: 1, idle: 4, endings: 0}
    until: 8s
  scheduler:
    title: a row in the database decides who runs the job
    # The machines share a row in a database: when one crashes, another runs its jobs, and none is
    # missed.
    check: {crashes: 1} # if both are down before the job has a row, nobody knows what was due
    timeline:
      - {at: 5s, crash: ann}
      - {at: 10s, restart: ann}
      - {at: 12s, crash: bob}
      - {at: 17s, restart: bob}
  pause:
    title: a worker pauses in the middle of a job
    # A paused worker finishes a job that another one has already run. A scheduler that never misses
    # a job sometimes repeats one.
    parameters: {takes: 6}
    check: {from: 90ms, every: 1, ticks: 1, fires: "poll,run,stale", hints: all, idle: 6, endings: 0} # no worker keeps up with a job that is due every tick
    until: 40s
    timeline:
      - {at: 3400ms, pause: ann, for: 2500ms}
      - {at: 6400ms, pause: bob, for: 2500ms}
      - {at: 9400ms, pause: ann, for: 2500ms}
      - {at: 12400ms, pause: bob, for: 2500ms}
      - {at: 15400ms, pause: ann, for: 2500ms}
      - {at: 18400ms, pause: bob, for: 2500ms}
      - {at: 21400ms, pause: ann, for: 2500ms}
      - {at: 24400ms, pause: bob, for: 2500ms}
      - {at: 27400ms, pause: ann, for: 2500ms}
      - {at: 30400ms, pause: bob, for: 2500ms}
      - {at: 33400ms, pause: ann, for: 2500ms}
      - {at: 36400ms, pause: bob, for: 2500ms}
  repeatable:
    title: the same, with an idempotent job
    # With idempotent jobs this does no harm: each takes effect once.
    parameters: {once: on}
    until: 50s # after a swarm the workers may be 13 runs behind, and gain only a few in ten seconds
    check: {from: 90ms, every: 1, ticks: 1, fires: "poll,run,stale", hints: all, idle: 6, endings: 0} # no worker keeps up with a job that is due every tick
    timeline:
      - {at: 2900ms, pause: bob, for: 300ms}
      - {at: 3200ms, pause: ann, for: 4s}
    swarm: {faults: [partition, pause, slow], from: 1s, until: 14s, down: 2}
  clocks:
    title: a clock that is set forward
    # Quartz, today often XXL-JOB: schedulers compare clocks, and if one is ahead a job runs twice.
    parameters: {timeout_clock: worker}
    check: {from: 90ms, every: 1, job_timeout: 1, ticks: 2, fires: "poll,run", hints: all, idle: 5, endings: 0} # time passes while one works, as if the other's clock were ahead
    timeline:
      - {at: 6200ms, clock: bob, jump: 5s}
      - {at: 8200ms, clock: ann, jump: 10s}

expect:
  all:
    linearizable: any
    happens: [{note: performed, count: ">= 10", phrase: jobs are run}]
  crontab:
    job: violated
    happens:
      - {note: due, count: 31, phrase: a run is due every second}
      - {note: performed, count: 26, phrase: all take effect except the five that were due while the machine was down}
  fifty-jobs:
    job: violated
    happens:
      - {note: due, count: 200, phrase: fifty runs are due every minute}
      - {note: performed, count: 100, phrase: only those take effect that were due while the machine was up}
  two-crontabs: {job: violated}
  scheduler: {job: holds}
  pause: {job: violated}
  repeatable: {job: holds}
  clocks: {job: violated}
