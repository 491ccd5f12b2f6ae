package door

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/machine"
	"quorumlab/protocols/zookeeper/tree"
)

// Backup is the first line of a backup, which is what one copy holds at one instant. It is followed
// by one line per key, in key order, or one per znode, each after its parent; after some of them,
// and at the end, comes a checksum of all earlier lines, so that altered data is never loaded.
type Backup struct {
	Schema   int              `json:"schema"`
	Cluster  string           `json:"cluster"`
	Protocol string           `json:"protocol"`
	Node     protocols.NodeID `json:"node"`
	// Epoch and Revision say how recent the copy is, see protocols.Unsettled. For znodes,
	// Revision is the last zxid.
	Epoch    uint64 `json:"epoch"`
	Revision uint64 `json:"revision"`
	// Clients is the number of the last client session, if there are keys.
	Clients json.Number `json:"clients,omitempty"`
	// Local says that nobody was asked whether the node lacks anything; Missing is how many
	// changes it knows it lacks that later ones do not reveal.
	Local   bool      `json:"local"`
	Missing int       `json:"missing,omitempty"`
	Time    time.Time `json:"time"`
}

// backupLine is any other line: a key with its value, a znode with its data, or a sum.
type backupLine struct {
	Key string `json:"key,omitempty"`
	znode
	Value
	// Count is how many keys or znodes there were so far. End says that nothing follows.
	Count  int    `json:"count,omitempty"`
	End    bool   `json:"end,omitempty"`
	SHA256 string `json:"sha256,omitempty"`
}

// partBytes is how many bytes of lines lie between checksums: one command writes that many.
// lineMost bounds a line, where JSON may turn one byte into six; znodes may be as large as
// messages between nodes.
const (
	partBytes = 128 << 10
	lineMost  = 6 * (16 << 20)
)

// backup writes what the node holds.
func (d *Door) backup(r *request) (any, error) {
	local := r.URL.Query().Get("local") == "yes"
	if !local {
		// Once this has executed here, so has everything answered earlier.
		if _, err := d.mark(r); err != nil {
			return nil, err
		}
	}
	r.patient()
	copied := copyOf(r.Context(), r.node, local)
	if copied.machine == nil {
		return nil, stopped()
	}
	if m, ok := copied.machine.(*tree.Tree); ok && m.Loaded.Unfinished() && !local {
		return nil, &Fault{Kind: protocols.Conflict, Done: "no", Message: "the cluster has only a part of the backup that was restored last", Hint: "restore that to its end first"}
	}
	if err := d.writeCopy(patientWriter{w: r.w}, copied, local); err != nil {
		d.config.Log.Warn("a backup was not taken to its end", "error", err)
	}
	return answered{}, nil
}

// Keep captures everything a node holds, whether or not the others know of it, and returns a function that
// writes it as a backup. Call Keep between two steps, and the function concurrently with them.
func (d *Door) Keep(node protocols.Node) (write func(io.Writer) error) {
	kept := keep(node, true)
	return func(w io.Writer) error { return d.writeCopy(w, kept(), true) }
}

func (d *Door) writeCopy(w io.Writer, copied contents, local bool) error {
	first := Backup{
		Schema: 1, Cluster: d.config.Cluster, Protocol: d.config.Protocol, Node: d.config.ID, Time: time.Now().UTC(),
		Local: local, Missing: copied.missing, Epoch: copied.epoch,
	}
	switch m := copied.machine.(type) {
	case *machine.Journal:
		first.Revision, first.Clients = m.Revision, json.Number(own(m, sessionKey).Value)
	case *tree.Tree:
		m.EndSessions()
		first.Revision = uint64(m.Zxid)
	}
	return WriteBackup(w, first, copied.machine)
}

// patientWriter lets each Write take bodyWithin.
type patientWriter struct{ w http.ResponseWriter }

func (p patientWriter) Write(b []byte) (int, error) {
	http.NewResponseController(p.w).SetWriteDeadline(time.Now().Add(bodyWithin)) // not every writer has one
	return p.w.Write(b)
}

// contents are a copy of what a node held.
type contents struct {
	machine protocols.StateMachine
	epoch   uint64
	missing int
}

// copyOf returns what a node holds, without a machine if it has stopped.
func copyOf(ctx context.Context, node *tcp.Driver, whole bool) (copied contents) {
	var kept func() contents
	if node.Look(ctx, func(n protocols.Node, _ time.Duration) { kept = keep(n, whole) }) {
		copied = kept()
	}
	return copied
}

// keep captures what a node holds, and returns a function that copies it. With whole, its
// entire log counts as committed, except for what is missing there.
func keep(n protocols.Node, whole bool) func() contents {
	like := held(n)
	pages := like.Snapshot()
	var kept contents
	var rest []protocols.Carrier
	if unsettled, ok := protocols.As[protocols.Unsettled](n); ok {
		var log []protocols.Record
		log, kept.epoch = unsettled.Rest()
		for _, record := range log {
			if record == nil && whole {
				kept.missing++
			}
			if carrier, ok := record.(protocols.Carrier); ok && whole {
				if _, answered, over := unsettled.Answered(carrier.Origin()); !answered && !over {
					rest = append(rest, carrier)
				}
			}
		}
	}
	return func() contents {
		kept.machine = copyFrom(like, pages)
		sessions := machine.New(kept.machine)
		for _, carrier := range rest {
			client, request := carrier.Origin()
			sessions.Apply(client, request, carrier.Carries())
		}
		return kept
	}
}

// WriteBackup writes what a state machine holds as a backup, each part at once.
func WriteBackup(w io.Writer, first Backup, copied protocols.StateMachine) error {
	var part bytes.Buffer // what is written to it never fails
	encoder := json.NewEncoder(&part)
	encoder.SetEscapeHTML(false)
	sum := sha256.New()
	count := 0
	end := func(last bool) error {
		sum.Write(part.Bytes())
		lines := part.Len()
		encoder.Encode(backupLine{Count: count, End: last, SHA256: hex.EncodeToString(sum.Sum(nil))})
		sum.Write(part.Bytes()[lines:])
		_, err := part.WriteTo(w)
		return err
	}
	encoder.Encode(first)
	for line := range linesOf(copied) {
		count++
		encoder.Encode(line)
		if part.Len() >= partBytes {
			if err := end(false); err != nil {
				return err
			}
		}
	}
	return end(true)
}

// Part is a part of a backup; SHA256 is the checksum of its lines.
type Part struct {
	Puts   []machine.Command // that write the keys
	Znodes []tree.Znode
	SHA256 string
	Last   bool
}

// ReadBackup reads a backup to its end. It hands over the parts, each only once its sum has shown
// that nothing was changed; take may be nil. The error says where the backup is damaged.
func ReadBackup(from io.Reader, take func(Backup, Part) error) (first Backup, count int, err error) {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, lineMost)
	sum := sha256.New()
	number, begin, bytes := 0, 1, 0
	damaged := func(what string) error {
		return &Fault{Kind: "bad-request", Done: "no", Message: fmt.Sprintf("the backup is damaged: %s line %d", what, number), Hint: "use another copy of it"}
	}
	var part Part
	for lines.Scan() {
		var line struct {
			Backup
			backupLine
		}
		text := append(lines.Bytes(), '\n')
		err := json.Unmarshal(text, &line)
		number++
		switch {
		case number == 1 && (err != nil || line.Schema != 1):
			return first, 0, errors.New("it is no backup that this version knows")
		case number == 1:
			first = line.Backup
		case line.SHA256 != "":
			if line.SHA256 != hex.EncodeToString(sum.Sum(nil)) || line.Count != count {
				return first, count, damaged(fmt.Sprintf("something was changed from line %d to", begin))
			}
			if line.End && lines.Scan() {
				return first, count, damaged("something follows its end in")
			}
			if part.SHA256, part.Last = line.SHA256, line.End; take != nil {
				err = take(first, part)
			}
			if err != nil || line.End {
				return first, count, err
			}
			part, begin, bytes = Part{}, number+1, 0
		case err != nil || bytes >= partBytes || part.add(&line.backupLine) != nil:
			return first, count, damaged("there is neither a key with its value, nor a znode, nor a sum in")
		default:
			count++
			bytes += len(text)
		}
		sum.Write(text)
	}
	if err := lines.Err(); err != nil {
		return first, count, fmt.Errorf("after line %d: %w", number, err)
	}
	return first, count, damaged("it is cut off after")
}

// add adds a line with a key or a znode.
func (p *Part) add(line *backupLine) error {
	value, err := line.String()
	if err != nil {
		return err
	}
	if line.Path != "" {
		z, err := line.node(value)
		p.Znodes = append(p.Znodes, z)
		return err
	}
	p.Puts = append(p.Puts, machine.Command{Op: machine.CAS, Key: line.Key, Value: value, Absent: true})
	return checkKey(line.Key)
}

// Restored is the answer to PUT /backup: how many keys or znodes the backup has, and how many of
// them were written now.
type Restored struct {
	Count   int `json:"count"`
	Written int `json:"written"`
}

// restore writes a backup into a cluster through its log. The cluster may have the first
// keys of the backup, as an interruption would leave it, but no others.
func (d *Door) restore(r *request) (any, error) {
	if d.trees() {
		return d.restoreTree(r)
	}
	// In a session each part is written once. Once the session is open, the node holds
	// everything answered earlier.
	client, err := d.open(r)
	if err != nil {
		return nil, err
	}
	copied := copyOf(r.Context(), r.node, false).machine
	if copied == nil {
		return nil, stopped()
	}
	next, stop := iter.Pull2(entries(copied.(*machine.Journal)))
	defer stop()
	key, value, there := next()
	request, written := uint64(0), 0
	_, count, err := ReadBackup(r.Body, func(first Backup, part Part) error {
		defer r.next()
		if len(part.Znodes) > 0 {
			return wrongMachine("znodes", "keys")
		}
		puts := part.Puts
		for ; there && len(puts) > 0; puts = puts[1:] {
			if puts[0].Key != key || puts[0].Value != value {
				return full(otherKeys)
			}
			key, value, there = next()
		}
		if there || len(puts) == 0 {
			return nil
		}
		written += len(puts)
		if request++; request == 1 && first.Clients != "" { // no client gets a number that one of the other cluster has
			puts = append(puts, machine.Command{Op: machine.Add, Key: sessionKey, Value: first.Clients.String()})
		}
		result, err := d.ask(r, "restore", client, request, machine.Transaction{Commands: puts})
		if err == nil && result.(machine.TransactionResult).Aborted { // whoever asks again learns who it was
			return busy("somebody else writes to the cluster, or an earlier attempt still does")
		}
		return err
	})
	if err == nil && there {
		err = full(otherKeys)
	}
	return Restored{Count: count, Written: written}, interrupted(err)
}

// interrupted says what to do if a part got no answer.
func interrupted(err error) error {
	if fault, ok := errors.AsType[*Fault](err); ok && fault.Done == "unknown" {
		return &Fault{Kind: fault.Kind, Done: fault.Done, Message: "not all is restored: " + fault.Message, Hint: "send the same backup again: it goes on where this ended"}
	}
	return err
}

const otherKeys = "the cluster has keys that are not from this backup"

// full is the error for a cluster that holds other data.
func full(why string) error {
	return &Fault{Kind: protocols.Conflict, Done: "no", Message: why, Hint: "restore it into a new cluster, which clients do not know yet"}
}

func wrongMachine(has, keeps string) error {
	return &Fault{Kind: "bad-request", Done: "no", Message: "the backup has " + has + ", and this cluster keeps " + keeps, Hint: "`cluster up --protocol` decides what a new cluster keeps"}
}

// next gives the request time for its next part.
func (r *request) next() {
	http.NewResponseController(r.w).SetReadDeadline(time.Now().Add(bodyWithin)) // not every writer has one
}
