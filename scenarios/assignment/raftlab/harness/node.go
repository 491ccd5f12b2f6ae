package harness

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"time"
)

// stdout is where messages go.
var stdout = prepareProcess()

// prepareProcess runs before the solution's package is initialized, and returns the original standard output.
func prepareProcess() *os.File {
	if runtime.GOOS != "wasip1" {
		return os.Stdout
	}
	// What the solution prints belongs in its log, also if it has already stored the pointer os.Stdout.
	*os.Stdout = *os.Stderr
	// Many solutions seed their random numbers with the time, which would be the same on all nodes.
	time.Sleep(time.Millisecond + rand.N(time.Millisecond))
	return os.NewFile(1, "messages")
}

// peer is the part of a solution's Raft that every year of the course has.
type peer interface {
	Start(command any) (index, term int, isLeader bool)
	GetState() (term int, isLeader bool)
}

// node is one process. Its goroutines never hold mu while they call the solution.
type node struct {
	names []string
	self  int
	// These are the settings.
	rpcTimeout                      time.Duration
	checksPersistence, hasSnapshots bool
	// made is closed when Make has returned raft.
	made chan struct{}
	raft peer
	// logMayDiffer and roleMayDiffer wake the goroutines that report the log and the role.
	logMayDiffer, roleMayDiffer chan struct{}

	mu sync.Mutex
	// activity counts the calls that the solution has made to the harness or has returned from.
	activity   int
	calls      pendingCalls
	disk       disk
	service    service
	memory     memory
	reported   reported
	votes      votes
	promise    promise
	leadership leadership
	// hasBrokenRule is true once the node has reported that.
	hasBrokenRule bool
}

// message is a message from the lab.
type message struct {
	Src  string
	Body map[string]any
}

// Main runs a node until its input ends. makeRaft is the solution's function Make.
func Main(makeRaft any) {
	n := &node{made: make(chan struct{}), logMayDiffer: make(chan struct{}, 1), roleMayDiffer: make(chan struct{}, 1)}
	input := json.NewDecoder(os.Stdin)
	input.UseNumber()
	for {
		var m message
		if input.Decode(&m) != nil {
			return
		}
		n.mu.Lock()
		if slices.Contains(n.names, m.Src) && m.Src != n.names[n.self] {
			n.votes.heard[m.Src] = true
		}
		n.mu.Unlock()
		switch _, isReply := m.Body["in_reply_to"]; {
		case isReply:
			n.onReply(m)
		case m.Src == "c0":
			n.start(m, reflect.ValueOf(makeRaft))
		case slices.Contains(n.names, m.Src):
			go n.serveCall(m)
		default:
			go n.serveClient(m)
		}
	}
}

// start handles the message `init`.
func (n *node) start(m message, makeRaft reflect.Value) {
	for _, name := range m.Body["node_ids"].([]any) {
		n.names = append(n.names, name.(string))
	}
	n.self = slices.Index(n.names, m.Body["node_id"].(string))
	settings, _ := m.Body["settings"].(map[string]any)
	timeout, err := time.ParseDuration(fmt.Sprint(cmp.Or(settings["rpc-timeout"], "300ms")))
	if err != nil || timeout <= 0 {
		log.Fatal("the setting rpc-timeout must be a duration such as 300ms")
	}
	n.rpcTimeout, n.checksPersistence, n.hasSnapshots = timeout, settings["persistence"] == "on", settings["snapshots"] == "on"
	n.calls = newPendingCalls()
	n.disk.open()
	n.votes.load()
	n.startService()

	peers := make([]*ClientEnd, len(n.names))
	for i := range peers {
		peers[i] = &ClientEnd{node: n, to: n.names[i]}
	}
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, makeRaft.Type().In(3).Elem()), 0)
	go n.readApplyChannel(applyCh)
	arguments := []reflect.Value{reflect.ValueOf(peers), reflect.ValueOf(n.self), n.newPersister(makeRaft.Type().In(2)), applyCh}
	n.raft = makeRaft.Call(arguments)[0].Interface().(peer)
	close(n.made)

	n.mu.Lock()
	defer n.mu.Unlock()
	n.memory = findMemory(reflect.ValueOf(n.raft))
	n.checkRestoredVote()
	n.send(m.Src, fmt.Appendf(nil, `{"type":"init_ok","in_reply_to":%v}`, m.Body["msg_id"]))
	n.touch()
	go n.watchLog()
	go n.watchRole()
	go n.watchForDeadlock()
}

// touch records that the solution has done something, which may have changed its state. The caller holds n.mu.
func (n *node) touch() {
	n.activity++
	wake(n.logMayDiffer)
	wake(n.roleMayDiffer)
}

func wake(watcher chan struct{}) {
	select {
	case watcher <- struct{}{}:
	default:
	}
}

// send sends a message, after it has reported the log on which the message may depend. The caller holds n.mu.
func (n *node) send(to string, body []byte) {
	n.reportLog()
	n.write(to, body)
}

// write sends a message. The caller holds n.mu.
func (n *node) write(to string, body []byte) {
	line := slices.Concat([]byte(`{"src":"`+n.names[n.self]+`","dest":"`+to+`","body":`), body, []byte("}\n"))
	_, _ = stdout.Write(line) // The lab stops a program whose output it does not take.
}

// note reports a note whose fields are given in JSON. The caller holds n.mu.
func (n *node) note(format string, args ...any) {
	n.send("lab", fmt.Appendf(nil, `{"notes":[{`+format+`}]}`, args...))
}

// breakRule reports the first rule that the node breaks. The text completes a sentence about the node. The caller holds n.mu.
func (n *node) breakRule(format string, args ...any) {
	if !n.hasBrokenRule {
		n.hasBrokenRule = true
		n.note(`"kind":"rule-broken","text":%s`, appendString(nil, fmt.Sprintf(format, args...)+describeCaller()))
	}
}
