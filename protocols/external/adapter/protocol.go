package adapter

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/activestep"
	"quorumlab/protocols/support/nodestate"
)

// Server connects one instance of a library to its Env. The lab calls one method at a time. Before a
// method returns, it should pass all output that the library has ready to the Env. A panic is reported
// as a failure of the run, with its stack.
//
// A Server may also implement ReadIndexer, Reconfigurer, SyncHandler, TimerHandler and DisconnectHandler.
type Server interface {
	// Start is the first call, at the node's first boot and after each crash. records holds the disk's
	// records in the order in which they were appended. The state machine is in its initial state, so
	// the server restores a snapshot or applies the committed entries again.
	Start(records [][]byte)
	// Tick is called once in every Config.Tick.
	Tick()
	// Receive handles a message that a node has passed to Env.Send.
	Receive(from protocols.NodeID, message []byte)
	// Propose proposes a client's request, which is never empty, as an entry of the log. An error means
	// that the proposal was dropped for certain, for example because the node is not the leader.
	Propose(request []byte) error
}

// ReadIndexer is a Server whose library serves linearizable reads without a log entry. For any other
// Server, reads are proposed like writes.
type ReadIndexer interface {
	// ReadIndex asks for the index that the node must have applied before it answers a read. The
	// server passes it to Env.ConfirmRead, now or later. A retry has the same id, which is a short text
	// of varying length.
	ReadIndex(id []byte)
}

// Reconfigurer is a Server whose library can change its voters and its leader. It is required if
// Protocol.SupportsReconfigure is true.
type Reconfigurer interface {
	// ProposeVoters proposes that the given nodes become the voters. Like Propose, it must put request
	// into the log. Each node calls Env.Apply for it, and Env.SetVoters once the change is complete.
	ProposeVoters(voters []protocols.NodeID, request []byte) error
	// TransferLeadership makes the leader hand over to another node. It may do nothing.
	TransferLeadership(to protocols.NodeID)
}

// SyncHandler is a Server that calls Env.AppendAsync.
type SyncHandler interface {
	// Synced reports that the record with the given number, and all earlier ones, are durable.
	Synced(number uint64)
}

// TimerHandler is a Server that calls Env.SetTimer.
type TimerHandler interface {
	// TimerFired reports that the named timer has fired.
	TimerFired(name string)
}

// DisconnectHandler is a Server that needs to know when a link of the kind protocols.Stream breaks.
type DisconnectHandler interface {
	// Disconnected reports that the last messages to and from a peer may be lost.
	Disconnected(peer protocols.NodeID)
}

// Library says how to create the Servers of a library, and how to show their data.
type Library struct {
	// NewServer returns a Server that has not started. It may read the protocol's parameters from
	// env.Config, which records any error, but must not produce output yet.
	NewServer func(env *Env) Server
	// MessageTypes lists the types that are passed to Env.Send. Scenarios aim faults at them.
	MessageTypes []string

	// The remaining fields are optional.

	// DescribeMessage returns one line for people. It is called only when a message is shown, or when a
	// scenario waits for one `with: {Description: WORDS}`.
	DescribeMessage func(message []byte) string
	// DescribeRecord does the same for a record on disk.
	DescribeRecord func(record []byte) string
	// IsRaft adds the invariants log-matching and leader-completeness. The Server must then call Env.SetLog.
	IsRaft bool
	// IgnoredFields lists the fields that do not affect the library's behaviour, such as statistics, in
	// the form "Type.field". They are left out when states are compared. An entry that names no field is
	// refused, unless its type is unknown after Start and may appear later in an interface.
	IgnoredFields []string
}

// adapted holds what all nodes of one library share.
type adapted struct {
	Library
	hasher memoryHasher
	active activestep.Set
	// hasValidIgnoredFields is true once IgnoredFields has been checked, which is too slow for every node.
	hasValidIgnoredFields atomic.Bool
}

// types lists the plain data of an adapted node.
var types = kv.Types().With(nodestate.Types()).With(protocols.Types{
	"adapter.Logged":   loggedRequest(""),
	"adapter.Node":     (*node)(nil),
	"adapter.Message":  opaqueMessage{},
	"adapter.Record":   opaqueRecord{},
	"adapter.Entry":    internalEntry{},
	"adapter.Snapshot": snapshot{},
})

// storeCodec encodes the requests and snapshots that a library replicates.
var storeCodec = func() *codec.Codec {
	c, err := codec.NewCodec(types)
	if err != nil {
		panic(err)
	}
	return c
}()

// Protocol completes the description p of a library's protocol with its nodes, types and invariants.
// Of p, only Name is required; Links is protocols.Datagram by default. Parameters, Timeouts and Lab
// have their usual meaning. A mistake in library is reported when a node is created.
func Protocol(p protocols.Protocol, library Library) protocols.Protocol {
	shared := &adapted{Library: library}
	shared.hasher.ignored = library.IgnoredFields
	p.Links = cmp.Or(p.Links, protocols.Datagram)
	p.Types = types.With(p.Types)
	// Many libraries send nothing to a server that has been removed.
	p.Lab.MayDropNonVoters = func(map[string]string) bool { return true }
	p.LabOnly = "an adapted library keeps all its inputs in memory"
	p.New = func(config protocols.Config) (protocols.Node, error) { return shared.newNode(&p, config) }

	lab := &p.Lab
	lab.Invariants = slices.Concat(invariants(p.SupportsReconfigure, library.IsRaft), lab.Invariants)
	lab.Milestones = slices.Concat(protocols.Milestones(protocols.Delivered), lab.Milestones)
	lab.OtherNotes = slices.Concat(lab.OtherNotes,
		[]protocols.NoteKind{protocols.Role, protocols.Leading, protocols.Restored, protocols.MembershipChanged, logNote, nodestate.LogChanged})
	lab.ActiveSteps = shared.active.List
	lab.SummaryFields = []string{"role=Role", "term=Term", "applied=Applied.Index"}
	if lab.Variants == nil {
		lab.Variants = []protocols.Variant{{ID: p.Name, Title: p.Name, Description: describeVariant(p.Summary)}}
	}
	if lab.CheckBounds == nil {
		lab.CheckBounds = protocols.ParseSettings("start=leader links=stream operations=2 timers=0 crashes=1")
	}
	for _, name := range library.MessageTypes {
		lab.Messages = append(lab.Messages, opaqueMessage{Type: name})
	}
	return p
}

// describeVariant returns the description of a library in a report, whose figures a reader would
// otherwise attribute to the library alone.
func describeVariant(summary string) string {
	const caveat = "The figures include the adapter: it supplies the store and the retries of reads, and it syncs every record."
	if summary == "" {
		return caveat
	}
	return strings.TrimSuffix(summary, ".") + ". " + caveat
}

// newNode returns a node that has had no input. It returns an error if a parameter is invalid.
func (a *adapted) newNode(p *protocols.Protocol, config protocols.Config) (protocols.Node, error) {
	if a.NewServer == nil {
		return nil, errors.New("adapter.Library has no NewServer")
	}
	reader := config.ReadParameters(p.Parameters)
	n := &node{Sessions: kv.SessionsFromConfig(reader), Applied: appliedState{Voters: config.Voters()}}
	if reader.Err != nil {
		return nil, reader.Err
	}
	root := &input{origin: &origin{library: a, config: config, initial: storeCodec.Clone(n).(*node)}}
	env, err := root.origin.newCheckedEnv()
	if err != nil {
		return nil, err
	}
	if _, ok := env.server.(Reconfigurer); p.SupportsReconfigure && !ok {
		return nil, fmt.Errorf("SupportsReconfigure is true, but %T does not implement adapter.Reconfigurer", env.server)
	}
	if env.Config.Err == nil { // A Server with invalid parameters must not start.
		if err := root.origin.checkIgnoredFields(); err != nil {
			return nil, err
		}
	}
	root.running.Store(env)
	n.LastInput = codec.HandleOf(root)
	return env.Config.Result(n)
}

// optionalInterfaces lists the interfaces that a Server may implement.
var optionalInterfaces = []reflect.Type{
	reflect.TypeFor[ReadIndexer](), reflect.TypeFor[Reconfigurer](), reflect.TypeFor[SyncHandler](),
	reflect.TypeFor[TimerHandler](), reflect.TypeFor[DisconnectHandler](),
}

// newCheckedEnv is like newEnv, but returns an error if NewServer fails, or if the Server has a method of
// an optional interface that would never be called.
func (o *origin) newCheckedEnv() (env *Env, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("adapter: NewServer panics: %v", r)
		}
	}()
	env = o.newEnv()
	if env.server == nil {
		return nil, errors.New("adapter: NewServer returns nil")
	}
	server := reflect.TypeOf(env.server)
	for _, optional := range optionalInterfaces {
		for method := range optional.Methods() {
			if _, has := server.MethodByName(method.Name); has && !server.Implements(optional) {
				return nil, fmt.Errorf("adapter: %v has a method %s, but does not implement %v", server, method.Name, optional)
			}
		}
	}
	return env, nil
}
