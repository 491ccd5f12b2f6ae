package baddays

// family is a set of protocols to which a row applies.
type family int

const (
	logs family = 1 << iota
	service
	primaryBackup
	quorumStore
	commit

	elected = logs | service
	// The timeout of these protocols bounds a peer's silence. That of the others bounds a whole request, so they owe
	// nothing if a write must take longer.
	patient = elected | primaryBackup
	all     = patient | quorumStore | commit
)

// column is a protocol, with the costs that its paper predicts.
type column struct {
	protocol string
	family   family
	// timeout names the parameter that says how many ticks a node waits for another.
	timeout string
	// detection is the longest time for which a silent leader goes unnoticed, in timeouts.
	detection float64
	// trips and fsyncs count the round trips and the forced writes that a write waits for, one after the other.
	trips, fsyncs float64
	// shortLog holds parameters with which a node that has missed a few hundred writes needs a snapshot.
	shortLog string
}

var columns = []column{
	{"zab", logs, "syncLimit", 1, 1, 1, "snapCount=100 commitLogCount=5"},
	// Raft's timeout is drawn from one to two times the parameter (Ongaro and Ousterhout 2014, section 5.2).
	{"raft", logs, "electionTimeout", 2, 1, 1, "snapshot=100 retain=5"},
	// A proposer waits at random for up to one timeout more, so that one of them wins (Lamport 2001, section 2.4).
	{"paxos", logs, "electionTimeout", 2, 1, 1, "snapshot=100 retain=5"},
	// The client reads a znode before it writes it, and the read waits for the session's earlier writes.
	{"zookeeper", service, "syncLimit", 1, 2, 2, "snapCount=100 commitLogCount=5"},
	{"primarybackup", primaryBackup, "takeover_after", 1, 1, 1, ""},
	// A write first asks for the highest timestamp (Lynch and Shvartsman 1997).
	{"quorumstore", quorumStore, "timeout", 1, 2, 1, ""},
	// The votes and the decision are forced. A transaction with a read-only participant executes in a round trip of its own.
	{"twopc", commit, "vote_timeout", 1, 2, 2, ""},
	// The precommit adds a round trip and a forced write (Skeen 1981).
	{"threepc", commit, "timeout", 1, 3, 3, ""},
	// The acceptors add a message delay (Gray and Lamport 2006).
	{"paxoscommit", commit, "timeout", 1, 2.5, 2, ""},
}

// setting is a configuration that real servers have.
type setting struct {
	name, title string
	// protocols lists the columns, or is empty for all.
	protocols string
	// timeout and initLimit are in ticks, and 0 for the server's default.
	timeout, initLimit int
}

// The first setting is played by every run of the tests, and the others by the long run.
var settings = []setting{
	{name: "defaults", title: "The server's defaults"},
	{"zoo.cfg", "The sample zoo.cfg: a timeout of 10 s, and an initLimit of 20 s", "zab raft paxos zookeeper", 100, 200},
	{"long-init", "The sample zoo.cfg with an initLimit of 100 minutes", "zab zookeeper", 100, 60_000},
}
