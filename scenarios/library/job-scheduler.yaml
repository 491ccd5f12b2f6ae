name: job-scheduler
title: "From crontab to a distributed scheduler"
about: |
  A job must send an invoice every five seconds. The machines ann and bob can run it, by
  sending a RunRequest to the mail server. How can they share the job, so that it survives
  a crash?
conclusion: >-
  Machines that share a record of their jobs neither miss a job when one of them crashes,
  nor all run it.
source: Beyer et al., Site Reliability Engineering (2016), chapter 24; the Quartz documentation on clustering

protocol: primarybackup
parameters: {every: 10, takes: 2, job_timeout: 6}
applications: {job: [ann, bob], outside: mail}
cluster: {nodes: [db], tick: 500ms}
links:
  delay: 10ms
  between: [{from: bob, to: db, delay: 30ms}] # So ann claims the job first with every seed.
until: 14s

runs:
  crontab:
    title: "crontab on one machine"
    topics:
      crontab: "A machine that is down runs none of its jobs, nobody is told, and somebody has to run them by hand."
    parameters: {schedule: alone}
    applications: {job: ann}
    links: {between: []}
    until: 32s
    timeline:
      - {at: 4s, crash: ann}
      - on: {note: due, slot: 5000}
        say: "A crontab is one machine's own timetable. The job is due at 5 s, but ann, the only machine that has it, is down."
        state: {ann: {status: down}}
      - {at: 7s, restart: ann}
      - on: {note: performed, slot: 10000}
        say: "ann is back, and sends the invoice for 10 s. The one for 5 s was skipped, and nobody was told."
        never: [{note: performed, slot: 5000}, {note: alerted}]
  two-crontabs:
    title: "crontab on two machines"
    topics:
      crontab: "The same crontab on two machines runs everything twice."
    parameters: {schedule: alone}
    check: {from: 450ms, every: 1, ticks: 1, idle: 4, endings: 0}
    until: 8s
    timeline:
      - on: {note: performed, slot: 5000, count: 2}
        say: "With the same crontab on both machines, one may crash. But they know nothing of each other, so the invoice for 5 s has gone out twice."
        shows: [{receive: RunRequest, from: ann}, {receive: RunRequest, from: bob}]
  scheduler:
    title: "a shared row in a database"
    topics:
      distributed scheduler: "The machines share a row in a database: when one crashes, another runs its jobs and raises an alert, and none is missed."
    parameters: {late: 4}
    check: {crashes: 1} # If both are down before the job has a row, nobody knows what was due.
    until: 39s # Whether a run is missed is decided only long after the last fault.
    timeline:
      - at: 5s
        on: {receive: ServiceResponse, node: bob}
        say: "A scheduler such as Quartz keeps a row for the job in a database. At 5 s, both machines have tried to write their name into it with compare-and-set. Only the first, ann, has succeeded."
        shows: {receive: ServiceResponse, node: ann, with: {Result: "Swapped: true"}}
      - {at: 5300ms, crash: ann}
      - ask: "ann crashes before sending the invoice. The row still names ann. What happens to this invoice?"
        never: {note: performed}
        choices:
          - text: "bob sends it at once"
            why: "Nobody tells bob of the crash. It sees only the row."
          - text: "bob sends it after a timeout"
            correct: true
            why: "A working owner keeps updating the row. bob notices when that stops."
          - text: "It is skipped"
            why: "Unlike a crontab, the row records that the run is unfinished."
      - on: {note: alerted, node: bob}
        say: "The row did not change for three seconds, so bob has claimed it. The row also shows that the run is late, and bob alerts the operators."
      - on: {note: performed, slot: 5000}
        say: "bob sends the invoice for 5 s. It is late, but not lost, and nobody had to step in."
        shows: {receive: RunRequest, from: bob}
      - {at: 11s, restart: ann}

expect:
  all: {linearizable: any, job: violated}
  scheduler: {job: holds}
