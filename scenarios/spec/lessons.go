package spec

// Topics is what a run teaches, by the row of the project's source that it shows.
type Topics map[string]string

// TopicNames returns the systems and claims covered by the project's source, lecture notes on
// distributed systems, in the order of the notes.
func TopicNames() []string {
	return []string{
		"from one application to distributed services",
		"sticky sessions", "session replication", "central session cache",
		"configuration centre", "disconf", "diamond", "doozer", "etcd", "zookeeper",
		"transfer from A to B", "XA", "TCC and Saga", "messages", "compensation",
		"lock by MySQL", "lock by Redis or memcached", "lock by ZooKeeper", "local mutex",
		"strong, weak and eventual consistency", "availability", "an unstable tier", "partition tolerance and scaling",
		"CAP proof, no partition", "CAP proof, stale answer", "CAP proof, no answer", "at most two of three",
		"CA without P", "Spanner", "CP without A", "Redis, HBase and ZooKeeper are CP", "AP without C",
		"BASE, basically available", "BASE, soft state", "BASE, eventual consistency", "2PC, 3PC, Paxos and Zab come out of BASE",
		"2PC", "3PC", "Paxos", "Zab",
		"crontab", "distributed scheduler", "Quartz", "Elastic-Job", "ZooKeeper solves data consistency",
	}
}

func (l *Topics) decode(d *decoder, t *tree) {
	if d.into(t, (*map[string]string)(l)); t.kind == kindMapping {
		d.checkKeys(t, "topic", TopicNames())
	}
}
