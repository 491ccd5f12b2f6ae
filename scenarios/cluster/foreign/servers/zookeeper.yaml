# Apache ZooKeeper. The environment variable ZOOKEEPER_HOME names the unpacked release; without it, this is Debian's package.
name: Apache ZooKeeper
settings:
  reads: sync # or local, or confirmed
  tickTime: 500
files:
  data/myid: "{{.ID}}"
  zoo.cfg: |
    dataDir=data
    clientPort=2181
    tickTime={{.Settings.tickTime}}
    initLimit=20
    syncLimit=3
    maxClientCnxns=0
    {{list .Members "\n" "server.ID=HOST:2888:3888"}}
start: |
  classes=/etc/zookeeper/conf:/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar
  exec java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Dfile.encoding=UTF-8 \
    -cp "${ZOOKEEPER_HOME:+$ZOOKEEPER_HOME/lib/*:}$([ -n "$ZOOKEEPER_HOME" ] || echo $classes)" \
    -Dzookeeper.admin.enableServer=false -Dzookeeper.jmx.log4j.disable=true -Dzookeeper.preAllocSize=1024 \
    -Dzookeeper.extendedTypesEnabled=true -Dznode.container.checkIntervalMs=5000 \
    org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg
port: 2181
client: zookeeper
# It exits on purpose after some errors, and expects to be restarted.
may-exit: true
