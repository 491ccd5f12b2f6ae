package admin

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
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
	// Epoch and Revision say how recent the copy is, see protocols.UncommittedLog. For znodes,
	// Revision is the last zxid.
	Epoch    uint64 `json:"epoch"`
	Revision uint64 `json:"revision"`
	// Clients is the number of the last client session, if there are keys.
	Clients json.Number `json:"clients,omitempty"`
	// Local says that nobody was asked whether the node lacks anything; Missing is how many
	// changes it knows it lacks that later ones do not reveal. Damaged says that its disk was
	// replaced or damaged and it has not recovered: it may lack any amount.
	Local   bool      `json:"local"`
	Missing int       `json:"missing,omitempty"`
	Damaged bool      `json:"damaged,omitempty"`
	Time    time.Time `json:"time"`
}

// backupLine is any other line: a key with its value, a znode with its data, or a sum.
type backupLine struct {
	Key string `json:"key,omitempty"`
	tree.Znode
	// Grants are the znode's ACL; they are left out if everybody may do everything.
	Grants []grant `json:"acl,omitempty"`
	Value
	// Count is how many keys or znodes there were so far. End says that nothing follows.
	Count  int    `json:"count,omitempty"`
	End    bool   `json:"end,omitempty"`
	SHA256 string `json:"sha256,omitempty"`
}

// grant is an entry of an ACL; the Value is the identity's.
type grant struct {
	Permissions tree.Permissions `json:"perms"`
	Scheme      string           `json:"scheme"`
	Value
}

func grantOf(a tree.ACL) grant {
	return grant{a.Permissions, a.Identity.Scheme, ValueOf(a.Identity.ID)}
}

func (g grant) acl() tree.ACL {
	return tree.ACL{Permissions: g.Permissions, Identity: tree.Identity{Scheme: g.Scheme, ID: g.text()}}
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
	first, copied, err := d.copyOf(r, local)
	if err != nil {
		return nil, err
	}
	if m, ok := copied.(*tree.Tree); ok && m.Loaded.Unfinished() && !local {
		return nil, &Fault{Kind: protocols.Conflict, Done: "no", Message: "the cluster has only a part of the backup that was restored last", Hint: "restore that to its end first"}
	}
	if err := WriteBackup(patientWriter{w: r.w}, first, copied); err != nil {
		d.config.Log.Warn("a backup was not taken to its end", "error", err)
	}
	return answered{}, nil
}

// Keep captures everything a node holds, whether or not the others know of it, and returns a function that
// writes it as a backup. Call Keep between two steps, and the function concurrently with them.
func (d *Door) Keep(node protocols.Node) (write func(io.Writer) error) {
	kept := d.keep(node, true)
	return func(w io.Writer) error {
		first, copied := kept()
		return WriteBackup(w, first, copied)
	}
}

// patientWriter lets each Write take bodyWithin.
type patientWriter struct{ w http.ResponseWriter }

func (p patientWriter) Write(b []byte) (int, error) {
	http.NewResponseController(p.w).SetWriteDeadline(time.Now().Add(bodyWithin)) // not every writer has one
	return p.w.Write(b)
}

// copyOf returns a copy of what the request's node holds, with the first line of its backup.
func (d *Door) copyOf(r *request, local bool) (first Backup, copied protocols.StateMachine, err error) {
	var kept func() (Backup, protocols.StateMachine)
	if !r.node.Look(r.Context(), func(n protocols.Node, _ time.Duration) { kept = d.keep(n, local) }) {
		return first, nil, stopped()
	}
	first, copied = kept()
	return first, copied, nil
}

// keep captures what a node holds, and returns a function that copies it. If it is local, the node's
// entire log counts as committed, except for what is missing there.
func (d *Door) keep(n protocols.Node, local bool) func() (Backup, protocols.StateMachine) {
	first := Backup{Schema: 1, Cluster: d.config.Cluster, Protocol: d.config.Protocol, Node: d.config.ID, Time: time.Now().UTC(), Local: local}
	first.Damaged = local && recovering(n)
	snapshot := held(n).Snapshot()
	var rest []protocols.CommandCarrier
	if unsettled, ok := protocols.As[protocols.UncommittedLog](n); ok {
		var log []protocols.Record
		log, first.Epoch = unsettled.UncommittedEntries()
		for _, record := range log {
			if record == nil && local {
				first.Missing++
			}
			if carrier, ok := record.(protocols.CommandCarrier); ok && local {
				if _, answered, over := unsettled.CachedResult(carrier.Origin()); !answered && !over {
					rest = append(rest, carrier)
				}
			}
		}
	}
	settle := func(copied protocols.StateMachine) {
		copied.Restore(snapshot)
		sessions := kv.NewSessions(copied)
		for _, carrier := range rest {
			client, request := carrier.Origin()
			sessions.Apply(client, request, carrier.ClientCommand())
		}
	}
	return func() (Backup, protocols.StateMachine) {
		if d.trees() {
			copied := tree.New()
			settle(copied)
			copied.EndSessions()
			first.Revision = uint64(copied.Zxid)
			return first, copied
		}
		copied := kv.NewJournal()
		settle(copied)
		clients, _ := copied.Values.Get(sessionKey)
		first.Revision, first.Clients = copied.Revision, json.Number(clients)
		return first, copied
	}
}

// linesOf returns the backup lines of a state machine.
func linesOf(copied protocols.StateMachine) iter.Seq[backupLine] {
	return func(yield func(backupLine) bool) {
		switch m := copied.(type) {
		case *kv.Journal:
			for key, value := range m.Values.All() {
				if !internal(key) && !yield(backupLine{Key: key, Value: ValueOf(value)}) {
					return
				}
			}
		case *tree.Tree:
			for z := range m.Znodes() {
				if !yield(backupLine{Znode: z, Grants: each(z.ACL, grantOf), Value: ValueOf(z.Data)}) {
					return
				}
			}
		}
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
	Puts   []kv.Command // that write the keys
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
	value, err := line.given()
	if line.Path == "" {
		p.Puts = append(p.Puts, kv.Command{Op: kv.CAS, Key: line.Key, Value: value, Absent: true})
		return errors.Join(err, checkKey(line.Key))
	}
	line.Data, line.ACL = value, each(line.Grants, grant.acl)
	p.Znodes = append(p.Znodes, line.Znode)
	return err
}
