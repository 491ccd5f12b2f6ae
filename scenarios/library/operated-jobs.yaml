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
    # A job fails, and crontab neither tells anybody nor tries again.
    parameters: {schedule: alone, fails: 5}
    applications: {job: ann}
    until: 20s
  scheduler:
    title: a job fails, and its operator runs it again
    # XXL-JOB and ElasticJob 3 keep a history, raise alerts, and let an operator pause a job or
    # trigger it again.
    parameters: {fails: 20}
    clients: [{name: olga, at: bob}]
    check: {from: 90ms, clients: 0, crashes: 0} # her trigger repairs the failed run only if neither comes at another time
    timeline:
      - {at: 5100ms, crash: ann}
      - {at: 10s, restart: ann}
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
