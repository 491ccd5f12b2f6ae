package realserver

import (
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

// Settings holds a scenario's `protocol.settings` for the real server. The key of a field is its name
// with a lower-case first letter.
type Settings struct {
	// Protocol is zookeeper, the default, or zookeeper-paxos, or zab. The last has no ZooKeeper
	// port, and takes commands over HTTP.
	Protocol string
	// SegmentBytes is the size at which the log continues in a new file.
	SegmentBytes int
	// SnapshotEvery is the number of log entries between two snapshots. The log keeps half as many
	// for nodes that lag behind.
	SnapshotEvery int
	// ValueBytes is the size of the largest values that clients write. Most are much smaller.
	ValueBytes int
	// SeparateLog, if true, puts the log in a folder of its own.
	SeparateLog bool
	// TightLimits, if true, sets the limits on queues and requests as low as they go.
	TightLimits bool
	// Restarts, if true, makes a third of all processes restart their server once, and another
	// third reload it with other addresses for its peers.
	Restarts bool
	// BusySeconds is the length of the first part of the run, in which clients are sometimes slow to
	// read, and in which the next two settings apply.
	BusySeconds int
	// ChangesMembers, if true, makes operators change the members and the leader.
	ChangesMembers bool
	// Fuzzes, if true, adds a client that sends random requests from ZooKeeper's whole API.
	Fuzzes bool
	// Parameters has no key. It holds all other keys, which must be parameters of the protocol.
	Parameters map[string]string
}

// maxNumberSetting is the largest value of a numeric setting. A znode's data must fit in a packet.
const maxNumberSetting = 1_000_000

// protocolKey is the key of Settings.Protocol.
const protocolKey = "protocol"

// ProtocolNames returns the values that Settings.Protocol may have, the default first.
func ProtocolNames() []string { return []string{"zookeeper", "zookeeper-paxos", "zab"} }

// numbers returns the numeric fields by their keys.
func (s *Settings) numbers() map[string]*int {
	return map[string]*int{"segmentBytes": &s.SegmentBytes, "snapshotEvery": &s.SnapshotEvery, "valueBytes": &s.ValueBytes, "busySeconds": &s.BusySeconds}
}

// flags returns the boolean fields by their keys.
func (s *Settings) flags() map[string]*bool {
	return map[string]*bool{
		"separateLog": &s.SeparateLog, "tightLimits": &s.TightLimits, "restarts": &s.Restarts, "changesMembers": &s.ChangesMembers, "fuzzes": &s.Fuzzes,
	}
}

// Keys returns all keys that a scenario may give together with s.Protocol: those of the fields, and
// the names of the protocol's parameters.
func (s *Settings) Keys() []string {
	keys := slices.Concat([]string{protocolKey}, slices.Sorted(maps.Keys(s.numbers())), slices.Sorted(maps.Keys(s.flags())))
	for _, parameter := range s.NewProtocol().Parameters {
		keys = append(keys, parameter.Name)
	}
	return keys
}

// ParseSettings returns the given settings, with defaults for the others. If a field's value is
// invalid, the error is a *protocols.ParameterError. It does not check the protocol's parameters.
func ParseSettings(given map[string]string) (Settings, error) {
	s := Settings{Protocol: ProtocolNames()[0], SegmentBytes: 4096, SnapshotEvery: 20, ValueBytes: 1000, BusySeconds: 4, Parameters: map[string]string{}}
	numbers, flags := s.numbers(), s.flags()
	for _, key := range slices.Sorted(maps.Keys(given)) {
		var expected string
		switch text := given[key]; {
		case numbers[key] != nil:
			number, err := strconv.Atoi(text)
			if *numbers[key] = number; err != nil || number < 1 || number > maxNumberSetting {
				expected = fmt.Sprintf("a whole number from 1 to %d", maxNumberSetting)
			}
		case flags[key] != nil:
			if *flags[key] = text == "true"; text != "true" && text != "false" {
				expected = "true or false"
			}
		case key == protocolKey:
			if s.Protocol = text; !slices.Contains(ProtocolNames(), text) {
				expected = "zookeeper, zookeeper-paxos or zab"
			}
		default:
			s.Parameters[key] = text
		}
		if expected != "" {
			return Settings{}, &protocols.ParameterError{Name: key, Value: given[key], Must: expected}
		}
	}
	return s, nil
}

// HasZooKeeperPort reports whether the server speaks ZooKeeper's protocol with its clients.
func (s *Settings) HasZooKeeperPort() bool { return s.Protocol != "zab" }

// NewProtocol returns the protocol that the server runs. Its ServerDefaults suit a short simulation:
// the simulator's short timeouts, frequent snapshots, and snapshots that travel in several parts.
func (s *Settings) NewProtocol() protocols.Protocol {
	replicator, defaults := zab.Protocol(), "snapCount=%d commitLogCount=%d snapChunk=%d"
	if s.Protocol == "zookeeper-paxos" {
		replicator, defaults = paxos.Protocol(), "snapshot=%d retain=%d part=%d"
	}
	p := replicator
	if s.HasZooKeeperPort() {
		p = zookeeper.Protocol(s.Protocol, replicator)
	}
	budget, hasBudget := p.ServerDefaults["requestBudget"]
	p.ServerDefaults = protocols.ParseSettings(fmt.Sprintf(defaults, s.SnapshotEvery, s.SnapshotEvery/2, max(2000, s.ValueBytes)))
	if hasBudget {
		p.ServerDefaults["requestBudget"] = budget
	}
	return p
}

// Tick is the unit of the protocol's timeouts in the server, whatever the scenario's tick is. It is
// the server's default.
const Tick = 100 * time.Millisecond

// Config returns the configuration of the protocol for a cluster of the given nodes, with a value for
// every parameter. Its fields Self and Machine are not set.
func (s *Settings) Config(nodes []protocols.NodeID) protocols.Config {
	protocol := s.NewProtocol()
	config := protocols.Config{Nodes: nodes, Tick: Tick, Parameters: map[string]string{}}
	for _, parameter := range protocol.Parameters {
		config.Parameters[parameter.Name] = parameter.Default
	}
	maps.Copy(config.Parameters, protocol.ServerDefaults)
	maps.Copy(config.Parameters, s.Parameters)
	return config
}
