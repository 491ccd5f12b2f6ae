# failed: job
# mutant: job-shard-kept
# seed: 1
# To repeat the failure, run this file with --seed 1 --mutant job-shard-kept.
name: job-shard-kept
about: "a worker that has finished its shard does not release it, so that it looks abandoned"
source: "Beyer et al., Site Reliability Engineering (2016), chapter 24: the end of a launch has to be recorded, too"
runs:
  scheduler:
    title: "a row in the database decides who runs the job"
    protocol: primarybackup
    parameters: {every: "10", "job_timeout": "20", takes: "3"}
    applications: {job: [ann, bob], outside: [world]}
    cluster:
      nodes: [db1, db2, db3]
      members: [db1, db2, db3]
      tick: 100ms
      disk: {latency: {uniform: [200µs, 2ms]}}
      clocks: {}
    links:
      kind: stream
      between: []
      stream-timeout: 500ms
      dial-timeout: 100ms
      client-delay: {uniform: [100µs, 500µs]}
      client-loss: 0ppm
      delay: {uniform: [1ms, 5ms]}
      loss: 0ppm
      duplicate: 0ppm
      reorder: {chance: 0ppm, delay: {uniform: [1ms, 20ms]}}
      corrupt: 0ppm
      bandwidth: 0
    clients:
      - {name: c1, side: db1, timeout: 2s, at: db1, retry: []}
      - {name: c2, side: db2, timeout: 2s, at: db2, retry: []}
      - {name: c3, side: db3, timeout: 2s, at: db3, retry: []}
    initial: {}
    workload: {script: [], random: []}
    timeline: []
    until: 3.511s
    deadline: 1s
    check: {crashes: "1"}
expect: {scheduler: {job: holds, linearizable: any, availability: {}, waits: [], happens: []}}
