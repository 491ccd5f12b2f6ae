# quorumlab's own server, tested like any other: without its traces.
name: quorumlab
settings:
  reads: sync # or local, or confirmed
  mutant: ""
files:
  data/myid: "{{.ID}}"
  zoo.cfg: |
    dataDir=data
    clientPort=2181
    tickTime=500
    maxClientCnxns=0
    admin.enableServer=false
    {{list .Members "\n" "server.ID=HOST:2888:3888"}}
start: exec "{{.Lab}}" serve --config zoo.cfg --mutant "{{.Settings.mutant}}"
port: 2181
client: zookeeper
