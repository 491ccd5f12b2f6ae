package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
)

// These are the ports of every server.
const (
	peerPort   = ":2888"
	clientPort = ":2181"
	adminPort  = ":8080"
)

// settings holds the scenario's `protocol.settings`. Each comment begins with the key.
type settings struct {
	// protocol is zookeeper, the default, or zookeeper-paxos, or zab. The last has no ZooKeeper
	// port, and takes commands over HTTP.
	protocol string
	// segmentBytes is the size at which the log continues in a new file.
	segmentBytes int
	// snapshotEvery is the number of log entries between two snapshots. The log keeps half as many
	// for nodes that lag behind.
	snapshotEvery int
	// valueBytes is the size of the largest values that clients write. Most are much smaller.
	valueBytes int
	// separateLog, if true, puts the log in a folder of its own.
	separateLog bool
	// tightLimits, if true, sets the limits on queues and requests as low as they go.
	tightLimits bool
	// restarts, if true, makes a third of all processes restart their server once, and another
	// third reload it with other addresses for its peers.
	restarts bool
	// busySeconds is the length of the first part of the run, in which clients are sometimes slow to
	// read, and in which the next two settings apply.
	busySeconds int
	// changesMembers, if true, makes operators change the members and the leader.
	changesMembers bool
	// fuzzes, if true, adds a client that sends random requests from ZooKeeper's whole API.
	fuzzes bool
	// parameters holds all other keys, which are parameters of the protocol.
	parameters map[string]string
}

// parseSettings sets the fields from the scenario's values, and gives the others their defaults.
func (s *settings) parseSettings(given map[string]string) error {
	*s = settings{protocol: "zookeeper", segmentBytes: 4096, snapshotEvery: 20, valueBytes: 1000, busySeconds: 4, parameters: map[string]string{}}
	numbers := map[string]*int{"segmentBytes": &s.segmentBytes, "snapshotEvery": &s.snapshotEvery, "valueBytes": &s.valueBytes, "busySeconds": &s.busySeconds}
	flags := map[string]*bool{
		"separateLog": &s.separateLog, "tightLimits": &s.tightLimits, "restarts": &s.restarts, "changesMembers": &s.changesMembers, "fuzzes": &s.fuzzes,
	}
	for _, key := range slices.Sorted(maps.Keys(given)) {
		var err error
		switch text := given[key]; {
		case numbers[key] != nil:
			if *numbers[key], err = strconv.Atoi(text); *numbers[key] < 1 || *numbers[key] > maxNumberSetting {
				err = fmt.Errorf("expected a number from 1 to %d", maxNumberSetting)
			}
		case flags[key] != nil:
			if *flags[key] = text == "true"; text != "true" && text != "false" {
				err = errors.New("expected true or false")
			}
		case key == "protocol":
			if s.protocol = text; text != "zookeeper" && text != "zookeeper-paxos" && text != "zab" {
				err = errors.New("expected zookeeper, zookeeper-paxos or zab")
			}
		default:
			s.parameters[key] = text
		}
		if err != nil {
			return fmt.Errorf("the setting %s is %q: %w", key, given[key], err)
		}
	}
	return nil
}

// maxNumberSetting is the largest value of a numeric setting. A znode's data must fit in a packet.
const maxNumberSetting = 1_000_000

// hasZooKeeperPort reports whether the server speaks ZooKeeper's protocol with its clients.
func (s *settings) hasZooKeeperPort() bool { return s.protocol != "zab" }

// startOfRun is the date that the clocks show at the start of a simulation.
var startOfRun = time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)

// isBusy reports whether the first part of the run still lasts. It also looks at the age of the
// process, because a fault may have set the clock back.
func (m *machine) isBusy() bool {
	return max(time.Since(startOfRun), time.Since(m.startTime)) < time.Duration(m.busySeconds)*time.Second
}

// newProtocol returns the protocol that the server runs. Its defaults suit a short simulation: the
// simulator's short timeouts, frequent snapshots, and snapshots that travel in several parts.
func (s *settings) newProtocol() protocols.Protocol {
	replicator, defaults := zab.Protocol(), "snapCount=%d commitLogCount=%d snapChunk=%d"
	if s.protocol == "zookeeper-paxos" {
		replicator, defaults = paxos.Protocol(), "snapshot=%d retain=%d part=%d"
	}
	p := replicator
	if s.hasZooKeeperPort() {
		p = zookeeper.Protocol(s.protocol, replicator)
	}
	p.ServerDefaults = protocols.ParseSettings(fmt.Sprintf(defaults, s.snapshotEvery, s.snapshotEvery/2, max(2000, s.valueBytes)))
	return p
}

// configPath is the name of the server's configuration file, which is written only for a reload.
const configPath = "/data/node.yaml"

// configFile returns the text of the server's configuration file. It gives the peers' addresses by
// their names, or else by their numbers.
func (m *machine) configFile(usesNames bool) []byte {
	text := fmt.Appendf(nil, "id: %d\ncluster: simulated\nprotocol: %s\ndata: /data/node\n", m.self, m.protocol)
	text = fmt.Appendf(text, "listen: {peers: %q, clients: %q, admin: %q}\n", m.names[m.self-1]+peerPort, clientPort, adminPort)
	text = fmt.Appendf(text, "http: {login: %q}\n", adminLogin)
	if m.separateLog {
		text = append(text, "dataLog: /data/log\n"...)
	}
	if m.tightLimits {
		text = append(text, "limits: {queue: 1MiB, mailbox: 1MiB, requestBytes: 1MiB}\n"...)
	}
	if m.tightLimits && m.hasZooKeeperPort() {
		text = append(text, "zookeeper: {requests: 4}\n"...)
	}
	text = append(text, "peers: {"...)
	for i, name := range m.names {
		if !usesNames {
			name = "10.0.0." + strconv.Itoa(i+1)
		}
		if i+1 != int(m.self) {
			text = fmt.Appendf(text, "%d: %q, ", i+1, name+peerPort)
		}
	}
	text = append(text, "}\nparameters: {"...)
	for _, name := range slices.Sorted(maps.Keys(m.parameters)) {
		text = fmt.Appendf(text, "%q: %q, ", name, m.parameters[name])
	}
	return append(text, "}\n"...)
}
