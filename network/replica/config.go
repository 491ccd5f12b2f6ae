package replica

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"reflect"
	"slices"
	"strings"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/keystore"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/support/statemachine"
	"quorumlab/protocols/zab"
)

// StateMachine is the state that a cluster replicates, with commands of the type C, results of the type R and snapshots of the type S.
//
// Those three are plain data: booleans, integers, strings, and slices, maps and structs of them, with exported fields. There are
// no pointers, interfaces or floating-point numbers. Package replicatest needs the state machine to be a pointer to such a struct, too.
// An empty slice and a nil slice count as the same value, and so do such maps: Apply gets nil slices and empty maps, and must
// not tell the two kinds apart in its state.
//
// A replica never calls two methods at a time.
type StateMachine[C, R, S any] interface {
	// Apply executes a command. Its effect and its result must follow from the state and the command, and so not depend on
	// a clock, a random number, a file or the order of a map; see Now for the time. It reports a failure in its result, and does not panic.
	Apply(command C) R
	// Snapshot returns a copy of the whole state. Another goroutine reads that while Apply goes on, so they may share
	// only what never changes, such as strings. Equal states must give equal snapshots, except for the order of slices.
	Snapshot() S
	// Restore replaces the whole state with a copy of a snapshot. It must not keep or change the snapshot's maps and slices.
	Restore(snapshot S)
}

// Now is the time on which the replicas agree. Give a command's struct a field of this type, outside slices and maps, and leave it
// zero. Apply then finds the time in it, as the field UnixNano or from the method Time.
//
// It is the clock of the replica at which Submit was called, or the time of the previous command if that is later. So it never goes back,
// and a clock that is ahead makes it stand still until the others have caught up.
//
// To append such a field in a cluster that is in service, first give it the tag `replica:"later"`, which keeps it zero. Remove the tag
// once all replicas have the field.
type Now = statemachine.Now

// Protocol names a consensus protocol.
type Protocol string

// These are the protocols that a replica can run. All give the same guarantees.
const (
	Raft  Protocol = "raft"
	Zab   Protocol = "zab"
	Paxos Protocol = "paxos"
)

// Description returns the protocol as the simulator runs it. The result has no name if p is none of the constants.
func (p Protocol) Description() protocols.Protocol {
	switch p {
	case Raft:
		return raft.Protocol()
	case Zab:
		return zab.Protocol()
	case Paxos:
		return paxos.Protocol()
	}
	return protocols.Protocol{}
}

// ID identifies a replica of a cluster. It is from 1 to 1000.
type ID = protocols.NodeID

// Peers holds the address of each replica, as host:port.
type Peers map[ID]string

// Config describes one replica. The first four fields are required.
type Config struct {
	// Protocol is fixed for the life of a cluster. To change it, restore a backup into a new one.
	Protocol Protocol
	// ID is this replica's key in Peers.
	ID ID
	// Dir is the folder for the replica's log and snapshots. It is created if it does not exist.
	Dir string
	// Peers lists all replicas, including this one.
	Peers Peers

	// Members lists the replicas that vote in a new cluster. Default: all peers. The others follow the log without a vote.
	Members []ID
	// Cluster is a name that all replicas share. They refuse the folders and peers of another cluster. Default: the name of
	// the state machine's type, in lower case.
	Cluster string
	// Listen is the address at which the replica accepts its peers. Default: its address in Peers.
	Listen string
	// TLS, if not nil, protects the peers' traffic. Without it, a peer is whoever listens at its address in Peers, and anybody on
	// the way can read and change everything.
	TLS *TLS
	// Log receives the replica's messages. Default: slog.Default().
	Log *slog.Logger
	// Tick is the time between two heartbeats, and the unit of all timeouts. A silent leader is replaced after 10 to 20 ticks.
	// Default: 100 ms.
	Tick time.Duration
	// Parameters tunes the protocol; `quorumlab list protocols --json` describes them. Values that would give up a guarantee are refused.
	Parameters map[string]string
}

// TLS names the files for mutual TLS between the replicas, in PEM. They are read again when they change.
type TLS struct {
	// Certificate must be valid for servers and clients, and have the DNS name node-ID.CLUSTER, such as node-1.seats.
	Certificate string
	// Key is the certificate's private key.
	Key string
	// Authority holds the certificates that have signed those of the peers.
	Authority string
}

// withDefaults returns a copy of c that shares nothing mutable, and in which the optional fields are filled in.
func (c Config) withDefaults(machine reflect.Type) Config {
	if machine.Kind() == reflect.Pointer {
		machine = machine.Elem()
	}
	c.Peers = maps.Clone(c.Peers)
	if c.Members = slices.Sorted(slices.Values(c.Members)); c.Members == nil {
		c.Members = c.nodes()
	}
	c.Cluster = cmp.Or(c.Cluster, strings.ToLower(protocols.TypeName(machine)))
	c.Listen = cmp.Or(c.Listen, c.Peers[c.ID])
	c.Log = cmp.Or(c.Log, slog.Default()).With("node", c.ID)
	c.Tick = cmp.Or(c.Tick, 100*time.Millisecond)
	return c
}

func (c *Config) nodes() []ID { return slices.Sorted(maps.Keys(c.Peers)) }

func (c *Config) validate() error {
	switch {
	case c.Protocol.Description().Name == "":
		return fmt.Errorf("Config.Protocol is %q, and must be replica.Raft, replica.Zab or replica.Paxos", c.Protocol)
	case c.Dir == "":
		return errors.New("Config.Dir is empty, and must name the replica's own folder")
	case c.Peers[c.ID] == "":
		return fmt.Errorf("Config.Peers has no address for Config.ID, which is %d", c.ID)
	case !protocols.ValidMembers(c.Members, c.nodes()):
		return fmt.Errorf("Config.Members is %v, and must list some of the peers %v, which begin at 1", c.Members, c.nodes())
	case c.Tick < time.Millisecond:
		return fmt.Errorf("Config.Tick is %v, and must be at least 1ms", c.Tick)
	case c.TLS != nil && (c.TLS.Certificate == "" || c.TLS.Authority == ""):
		return errors.New("Config.TLS needs a Certificate and an Authority")
	}
	owners := map[string]ID{}
	for _, id := range c.nodes() {
		address := c.Peers[id]
		if _, _, err := net.SplitHostPort(address); err != nil || id == 0 || id > protocols.MaxNodeID {
			return fmt.Errorf("Config.Peers has %d: %q, but needs IDs from 1 to %d with addresses of the form host:port", id, address, protocols.MaxNodeID)
		}
		if owners[address] != 0 {
			return fmt.Errorf("Config.Peers gives the replicas %d and %d the same address", owners[address], id)
		}
		owners[address] = id
	}
	return nil
}

// identity returns what the replica's folder and peers must agree with. It fails if a parameter is invalid.
func (c *Config) identity(protocol protocols.Protocol) (identity realnode.Identity, err error) {
	given := maps.Clone(protocol.ServerDefaults)
	if c.Protocol == Zab {
		given["sessionTimeout"] = "0" // A caller of SubmitAs may repeat its command at any time.
	}
	maps.Copy(given, c.Parameters)
	identity = realnode.Identity{Protocol: protocol, Cluster: c.Cluster, ID: c.ID, Tick: c.Tick}
	if identity.Parameters, err = protocols.ParameterValues(protocol, given); err != nil {
		return identity, fmt.Errorf("Config.Parameters: %w", err)
	}
	if identity.Parameters["reads"] == "local" {
		return identity, errors.New("Config.Parameters: with reads=local, Read would not be linearizable; call ReadLocal instead")
	}
	if slots := identity.Parameters["slots"]; slots != "" && slots != "0" || identity.Parameters["proposers"] == "all" {
		return identity, errors.New("Config.Parameters: slots and proposers are for teaching, and a replica needs their defaults")
	}
	if _, err := newNode(&identity, c.Members, c.nodes()); err != nil {
		return identity, fmt.Errorf("Config.Parameters: %w", err)
	}
	return identity, nil
}

func newNode(i *realnode.Identity, members, nodes []ID) (protocols.Node, error) {
	return i.Protocol.New(protocols.Config{
		Self: i.ID, Nodes: nodes, Members: members, Machine: i.Protocol.NewMachine(nil), Tick: i.Tick, Parameters: i.Parameters,
	})
}

// tlsIdentity loads the files of c.TLS. It returns nil if there are none.
func (c *Config) tlsIdentity() (*tcp.TLSIdentity, error) {
	if c.TLS == nil {
		return nil, nil
	}
	stores, err := keystore.NewReloader(keystore.Files{Certificate: c.TLS.Certificate, Key: c.TLS.Key, Authority: c.TLS.Authority}, c.Log)
	if err != nil {
		return nil, fmt.Errorf("Config.TLS: %w", err)
	}
	identity := &tcp.TLSIdentity{Stores: stores}
	identity.GuardReloads(c.ID, c.Cluster, "", nil)
	if err := identity.VerifySelf(c.ID, c.Cluster, ""); err != nil {
		c.Log.Warn("the certificate will be refused", "error", err)
	}
	return identity, nil
}
