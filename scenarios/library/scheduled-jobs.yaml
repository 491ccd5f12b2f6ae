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
    topics:
      crontab: "A machine that is down runs none of its jobs, nobody is told, and somebody has to run them by hand. Kubernetes' CronJob at least starts them on any machine that is up."
    parameters: {schedule: alone}
    applications: {job: ann}
    until: 31900ms
    timeline:
      - {at: 0s, say: "Ann's crontab runs the job once a second. The database is not involved."}
      - {at: 5700ms, crash: ann}
      - at: 6s
        ask: "Her machine is down for five seconds. What becomes of the jobs due in that time?"
        answer: "They are not run, and nobody is told. When the machine is back, it starts with the next one."
      - {at: 10700ms, restart: ann}
      - {at: 12s, say: "Somebody who needs those five has to notice, and run them by hand."}
  fifty-jobs:
    title: fifty jobs on one machine, which is down for two minutes
    topics:
      crontab: "All jobs of a crontab depend on one machine: fifty jobs a minute and two minutes of downtime make a hundred missed runs."
    parameters: {schedule: alone, shards: 50, every: 240, takes: 1}
    applications: {job: ann}
    cluster: {tick: 250ms}
    until: 290s
    timeline:
      - {at: 0s, say: "Ann's crontab has fifty jobs, and each is due once a minute."}
      - {at: 110s, crash: ann}
      - at: 110s
        ask: "Her machine is down for two minutes. How many runs are missed?"
        answer: "A hundred: all fifty jobs, twice. Nothing records which ones."
      - {at: 230s, restart: ann}
      - {at: 230s, say: "The machine is back, and starts with the next minute."}
  two-crontabs:
    title: the same crontab on two machines
    topics:
      crontab: "The same crontab on two machines runs everything twice."
    parameters: {schedule: alone}
    check: {from: 90ms, every: 1, ticks: 1, idle: 4, endings: 0}
    until: 8s
    timeline:
      - {at: 0s, say: "So that no job is missed, Bob gets the same crontab."}
      - at: 1s
        ask: "Nothing fails. How often does each job run?"
        answer: "Twice. The two machines know nothing of each other."
      - {at: 7s, say: "If the job sends invoices, everybody gets two."}
  scheduler:
    title: a row in the database decides who runs the job
    topics:
      distributed scheduler: "The machines share a row in a database: when one crashes, another runs its jobs, and none is missed."
    check: {crashes: 1} # if both are down before the job has a row, nobody knows what was due
    timeline:
      - {at: 0s, say: "Now the machine that changes the job's row first runs the job, and the other one waits."}
      - {at: 5s, crash: ann}
      - {at: 10s, restart: ann}
      - {at: 12s, crash: bob}
      - at: 13s
        ask: "Bob's machine may have crashed in the middle of a job. Does that job get done?"
        answer: "Yes. Two seconds later Ann's machine runs it again from the beginning, and then everything that has become due meanwhile."
      - {at: 17s, restart: bob}
      - {at: 20s, say: "No run is missed, and nobody had to do anything by hand."}
  pause:
    title: a worker pauses in the middle of a job
    topics:
      distributed scheduler: "A paused worker finishes a job that another one has already run. A scheduler that never misses a job sometimes repeats one."
    parameters: {takes: 6}
    check: {from: 90ms, every: 1, ticks: 1, fires: "poll,run,stale", hints: all, idle: 6, endings: 0} # no worker keeps up with a job that is due every tick
    until: 40s
    timeline:
      - {at: 0s, say: "Both take turns, as before. Then one machine after the other pauses for a while."}
      - {at: 3400ms, pause: ann, for: 2500ms}
      - at: 3400ms
        ask: "A worker is paused just before it finishes its job. Meanwhile another one runs the job. What happens then?"
        answer: "The paused worker finishes the job, too: nobody has told it otherwise. From outside, a slow worker looks the same as a dead one."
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
      - {at: 20s, say: "A scheduler can miss jobs or repeat them. It cannot avoid both."}
  repeatable:
    title: the same, with an idempotent job
    topics:
      distributed scheduler: "With idempotent jobs this does no harm: each takes effect once."
    parameters: {once: on}
    until: 50s # after a swarm the workers may be 13 runs behind, and gain only a few in ten seconds
    check: {from: 90ms, every: 1, ticks: 1, fires: "poll,run,stale", hints: all, idle: 6, endings: 0} # no worker keeps up with a job that is due every tick
    timeline:
      - {at: 0s, say: "This time the job writes its result under its scheduled time: a second run changes nothing."}
      - {at: 2900ms, say: "Bob's machine pauses for a moment, so Ann takes the run that is due at 3s. In the middle of it, her machine pauses for four seconds."}
      - {at: 2900ms, pause: bob, for: 300ms}
      - {at: 3200ms, pause: ann, for: 4s}
      - at: 6500ms
        ask: "Bob has run Ann's job again. Now she wakes up, and finishes it, too. How often does it take effect?"
        answer: "Once. The job guarantees what the scheduler cannot."
      - {at: 10s, say: "So write idempotent jobs, and schedulers that repeat a job rather than miss one."}
    swarm: {faults: [partition, pause, slow], from: 1s, until: 14s, down: 2}
  clocks:
    title: a clock that is set forward
    topics:
      Quartz: "Quartz, today often XXL-JOB: schedulers compare clocks, and if one is ahead a job runs twice."
    parameters: {timeout_clock: worker}
    check: {from: 90ms, every: 1, job_timeout: 1, ticks: 2, fires: "poll,run", hints: all, idle: 5, endings: 0} # time passes while one works, as if the other's clock were ahead
    timeline:
      - {at: 0s, say: "The machine that runs a job writes the time into the row. The others compare it with their own clocks."}
      - {at: 6200ms, clock: bob, jump: 5s}
      - {at: 6200ms, say: "Somebody sets Bob's clock forward by five seconds."}
      - at: 6200ms
        ask: "Nobody has failed, and nobody has paused. Does every job run once?"
        answer: "No. By a clock that is ahead, the other machine has been working for far too long, so its job is run again."
      - {at: 8200ms, clock: ann, jump: 10s}
      - {at: 12s, say: "Quartz requires clocks that agree to within a second. It is better not to compare clocks at all."}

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
