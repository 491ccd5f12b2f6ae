name: operated-jobs
title: Why people move from crontab to a scheduler
about: |
  A crontab does not know what became of its jobs. A scheduler that keeps a row in the
  database does: the row records the last runs, a machine that records a failed or late
  run raises an alert, and an operator can pause the job there or trigger it again,
  whichever machine it runs on. XXL-JOB and ElasticJob are used for that more than for
  sharding. `quorumlab recipe schedule` does the same with your own commands.
source: XXL-JOB, User Guide; Apache ShardingSphere ElasticJob, Error Handler and Console; crontab(5)

protocol: primarybackup
parameters: {every: 10, takes: 3, job_timeout: 20, late: 15}
applications: {job: [ann, bob], outside: world}
cluster: {nodes: [db1, db2, db3], tick: 100ms}
links: {delay: {uniform: [1ms, 5ms]}}
until: 30s

runs:
  crontab:
    title: a job fails, and nobody hears of it
    topics:
      crontab: "A job fails, and crontab neither tells anybody nor tries again."
    parameters: {schedule: alone, fails: 5}
    applications: {job: ann}
    until: 20s
    timeline:
      - {at: 0s, say: "Ann's crontab runs a job once a second. At 5 s it fails, perhaps because the disk is full."}
      - at: 6s
        ask: "Who knows that the job has failed?"
        answer: "Nobody. Crontab mails a user of the same machine, if it can send mail at all, and does not try again."
      - {at: 12s, say: "To pause the job, somebody has to log in to the right machine, and must remember to change the file back."}
  scheduler:
    title: a job fails, and its operator runs it again
    topics:
      distributed scheduler: "XXL-JOB and ElasticJob 3 keep a history, raise alerts, and let an operator pause a job or trigger it again."
    parameters: {fails: 20}
    clients: [{name: olga, at: bob}]
    check: {from: 90ms, clients: 0, crashes: 0} # her trigger repairs the failed run only if neither comes at another time
    timeline:
      - {at: 0s, say: "Now Ann and Bob take turns running the job. Olga operates it: she tells Bob what she wants, and he writes it into the row."}
      - {at: 5100ms, crash: ann}
      - {at: 5100ms, say: "Ann crashes. If she was running the job, Bob runs it two seconds later, and raises an alert because it is late."}
      - {at: 10s, restart: ann}
      - {at: 12500ms, say: "Olga pauses the job for three seconds, on all machines at once. Then they catch up on what was due."}
      - at: 20500ms
        ask: "The run due at 20 s fails. What is different from crontab?"
        answer: "The machine that records the failure in the row raises an alert. Olga sees which run failed, and triggers it again."
    workload:
      script:
        - {at: 12500ms, client: olga, write: job 1, value: pause}
        - {at: 15500ms, client: olga, write: job 1, value: resume}
        - {at: 22500ms, client: olga, write: job 1, value: trigger}

expect:
  all: {linearizable: any}
  crontab:
    job: violated
    happens:
      - {note: performed, count: ">= 10", phrase: jobs are run}
      - {note: alerted, count: 0, phrase: nobody raises an alert}
  scheduler:
    job: holds
    happens:
      - {note: alerted, count: ">= 2", phrase: alerts are raised}
      - {note: command-applied, count: 3, phrase: the operator's commands are carried out}
