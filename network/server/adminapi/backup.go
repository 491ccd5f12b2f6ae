package adminapi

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
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// BackupHeader is the first line of a backup file, in JSON. It says where and when the backup was
// taken, and how recent its data is.
type BackupHeader struct {
	// Schema is the version of the format, 1.
	Schema int `json:"schema"`
	// Cluster is the name of the cluster from which the backup was taken.
	Cluster string `json:"cluster"`
	// Identity is that cluster's Status.Identity, or "" if it is unknown.
	Identity string `json:"identity,omitempty"`
	// Protocol is the name of that cluster's protocol.
	Protocol string `json:"protocol"`
	// Node is the node that wrote the backup.
	Node protocols.NodeID `json:"node"`
	// Epoch is the epoch, term or ballot of the node's log. Of two backups that were taken without
	// a quorum, the one with the higher Epoch is more recent; Revision breaks a tie.
	Epoch uint64 `json:"epoch"`
	// Unranked is true if Epoch and Revision do not show that, as in Paxos and the commit protocols.
	Unranked bool `json:"unranked,omitempty"`
	// Revision says how recent the data is: the last zxid for a ZooKeeper tree, or the number of
	// changes so far for a key-value store.
	Revision uint64 `json:"revision"`
	// Local is true if the node wrote the backup without asking a quorum whether it is up to date.
	Local bool `json:"local"`
	// Missing is the number of records in the node's log that it could not read.
	Missing int `json:"missing,omitempty"`
	// LeftOut is the number of readable writes to znodes that follow such a record, and have had no effect.
	// They may have depended on it.
	LeftOut int `json:"left_out,omitempty"`
	// Damaged is true if the node had not recovered from a replaced or damaged disk, so that the backup may
	// lack any amount of data.
	Damaged bool `json:"damaged,omitempty"`
	// PartlyRestored is true if the node had only the first parts of another backup, or of ZooKeeper's data.
	PartlyRestored bool `json:"partly_restored,omitempty"`
	// Unverified is true if the backup was salvaged from a snapshot whose checksum is lost or does not match.
	Unverified bool `json:"unverified,omitempty"`
	// HasGuesses is true if a node of a commit protocol had a guess that was unconfirmed or wrong.
	HasGuesses bool `json:"has_guesses,omitempty"`
	// LostShards lists the nodes of a commit protocol whose keys the backup lacks, or has from an older one.
	LostShards []protocols.NodeID `json:"lost_shards,omitempty"`
	// LostShardsTime is when that older backup was taken, or zero.
	LostShardsTime time.Time `json:"lost_shards_time,omitzero"`
	// Time is when the backup was taken, or zero if the folder from which it was made does not say.
	Time time.Time `json:"time,omitzero"`
	// Position says where in the cluster's log the data is from, so that a salvage can continue there. It is zero if Local is true.
	Position Position `json:"position,omitzero"`
	// LogEnds does that for a commit protocol. The backup reflects each node's log before that index.
	LogEnds map[protocols.NodeID]uint64 `json:"log_ends,omitempty"`
	// Ancestors describes the backups from which the cluster descends by restores, oldest first.
	Ancestors []Ancestor `json:"ancestors,omitempty"`
}

// A Position is the last entry of a log that a backup reflects.
type Position struct {
	// Epoch is that of the entry, or 0 in Paxos.
	Epoch uint64 `json:"epoch"`
	// Index grows within an epoch. In Paxos it is the slot.
	Index uint64 `json:"index"`
	// Revision is the state's, before the backup has ended its sessions.
	Revision uint64 `json:"revision"`
}

// DescendsFrom reports whether the cluster goes back by restores to the one with the given identity.
func (h *BackupHeader) DescendsFrom(identity string) bool {
	return identity != "" && slices.ContainsFunc(h.Ancestors, func(a Ancestor) bool { return a.Identity == identity })
}

// Describes reports whether a is the very backup that has the given header.
func (a Ancestor) Describes(h *BackupHeader) bool {
	return a.Identity == h.Identity && a.Epoch == h.Epoch && a.Revision == h.Revision && a.Time.Equal(h.Time)
}

// An Ancestor is a backup that was restored.
type Ancestor struct {
	// Identity is that of the cluster from which it was taken.
	Identity string `json:"identity"`
	// Epoch is that of its header.
	Epoch uint64 `json:"epoch"`
	// Revision is that of its header.
	Revision uint64 `json:"revision"`
	// Time is when it was taken, or zero.
	Time time.Time `json:"time,omitzero"`
}

// backupLine is a line of a backup after the header: a key with its value, a znode with its data, or a
// checksum.
type backupLine struct {
	// Key is set if the line holds a key-value pair.
	Key string `json:"key,omitempty"`
	tree.Znode
	// Grants is the znode's ACL. It is left out if everybody may do everything.
	Grants []aclEntry `json:"acl,omitempty"`
	Value
	// Count is set in a checksum line. It is the number of keys or znodes in the backup so far.
	Count int `json:"count,omitempty"`
	// End is true for the last checksum, which ends the backup.
	End bool `json:"end,omitempty"`
	// SHA256 is set in a checksum line. It is the hash of all earlier lines, in hexadecimal.
	SHA256 string `json:"sha256,omitempty"`
}

// aclEntry is one entry of a znode's ACL, as a backup stores it in JSON. The embedded Value holds
// the ID, such as a user name, to which the permissions are granted.
type aclEntry struct {
	Permissions tree.Permissions `json:"perms"`
	Scheme      string           `json:"scheme"`
	Value
}

// encodeACL returns the JSON form of an ACL entry.
func encodeACL(a tree.ACL) aclEntry {
	return aclEntry{a.Permissions, a.Identity.Scheme, NewValue(a.Identity.ID)}
}

// decode returns the tree.ACL that e stands for.
func (e aclEntry) decode() tree.ACL {
	return tree.ACL{Permissions: e.Permissions, Identity: tree.Identity{Scheme: e.Scheme, ID: e.optional()}}
}

// These constants give sizes in a backup file, which is a sequence of JSON lines.
const (
	// partBytes is how many bytes of a backup's lines lie between two checksums. A restore stages
	// each such part of the backup as one log entry.
	partBytes = 128 << 10
	// maxLineBytes is the length of the longest line of a backup. A znode may be as large as a message
	// between nodes, and JSON may turn one byte into six.
	maxLineBytes = 6 * (16 << 20)
)

// backupLines returns one line for each key of a *kv.Journal, or for each znode of a *tree.Tree.
func backupLines(machine protocols.StateMachine) iter.Seq[backupLine] {
	return func(yield func(backupLine) bool) {
		switch m := machine.(type) {
		case *kv.Journal:
			for key, value := range ClientKeys(m) {
				if !yield(backupLine{Key: key, Value: NewValue(value)}) {
					return
				}
			}
		case *tree.Tree:
			for z := range m.Znodes() {
				if !yield(backupLine{Znode: z, Grants: convertAll(z.ACL, encodeACL), Value: NewValue(z.Data)}) {
					return
				}
			}
		}
	}
}

// WriteBackup writes header and the contents of machine to w as a backup. machine must be a
// key-value store (*kv.Journal) or ZooKeeper's tree (*tree.Tree). WriteBackup calls w.Write once
// for each checksummed group of lines.
func WriteBackup(w io.Writer, header BackupHeader, machine protocols.StateMachine) error {
	var part bytes.Buffer // Writes to a buffer never fail.
	encoder := json.NewEncoder(&part)
	encoder.SetEscapeHTML(false)
	hash := sha256.New()
	count := 0
	endPart := func(isLast bool) error {
		hash.Write(part.Bytes())
		checksumOffset := part.Len()
		encoder.Encode(backupLine{Count: count, End: isLast, SHA256: hex.EncodeToString(hash.Sum(nil))})
		hash.Write(part.Bytes()[checksumOffset:])
		_, err := part.WriteTo(w)
		return err
	}
	encoder.Encode(header)
	for line := range backupLines(machine) {
		count++
		encoder.Encode(line)
		if part.Len() >= partBytes {
			if err := endPart(false); err != nil {
				return err
			}
		}
	}
	return endPart(true)
}

// BackupPart holds the entries of a backup between two checksums.
type BackupPart struct {
	// Puts holds the keys in this part of a backup. Each is in the form of a kv.Put.
	Puts []kv.Command
	// Znodes holds the znodes, each after its parent.
	Znodes []tree.Znode
	// SHA256 is the checksum of the backup from its beginning to the end of this part.
	SHA256 string
	// IsLast is true if this part ends the backup.
	IsLast bool
}

// ReadBackup reads a backup to its end, and returns its header and its number of keys or znodes. A
// backup consists of checksummed parts. If onPart is not nil, it is called with each part whose
// checksum is correct. ReadBackup stops at an error from onPart or at a damaged line.
func ReadBackup(r io.Reader, onPart func(BackupHeader, BackupPart) error) (header BackupHeader, count int, err error) {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLineBytes)
	hash := sha256.New()
	lineNumber, partStart, partSize := 0, 1, 0
	damaged := func(format string, args ...any) error {
		return NewError(BadRequest, "the backup is damaged: "+fmt.Sprintf(format, args...), "use another copy of it")
	}
	var part BackupPart
	for lines.Scan() && lines.Err() == nil { // A line that an error has cut off says nothing about the backup.
		var line struct {
			BackupHeader
			backupLine
		}
		text := append(lines.Bytes(), '\n')
		err := json.Unmarshal(text, &line)
		lineNumber++
		switch {
		case lineNumber == 1 && (err != nil || line.Schema != 1):
			return header, 0, errors.New("this is not a backup in a format that this version can read")
		case lineNumber == 1:
			header = line.BackupHeader
		case line.SHA256 != "":
			if line.SHA256 != hex.EncodeToString(hash.Sum(nil)) || line.Count != count {
				return header, count, damaged("lines %d to %d do not match their checksum", partStart, lineNumber)
			}
			if line.End && lines.Scan() {
				return header, count, damaged("data follows its end in line %d", lineNumber)
			}
			if part.SHA256, part.IsLast = line.SHA256, line.End; onPart != nil {
				err = onPart(header, part)
			}
			if err != nil || line.End {
				return header, count, err
			}
			part, partStart, partSize = BackupPart{}, lineNumber+1, 0
		case err != nil || partSize >= partBytes || part.add(&line.backupLine) != nil:
			return header, count, damaged("line %d is neither a key, nor a znode, nor a checksum", lineNumber)
		default:
			count++
			partSize += len(text)
		}
		hash.Write(text)
	}
	if err := lines.Err(); err != nil {
		return header, count, fmt.Errorf("after line %d: %w", lineNumber, err)
	}
	if lineNumber == 0 {
		return header, 0, errors.New("the input is empty, so it is not a backup")
	}
	return header, count, damaged("it is cut off after line %d", lineNumber)
}

// add adds the key or znode in one line of a backup to p, a checksummed part of that backup. It
// returns an error if the line is malformed.
func (p *BackupPart) add(line *backupLine) error {
	value, err := line.required()
	if line.Path == "" {
		p.Puts = append(p.Puts, kv.Command{Op: kv.Put, Key: line.Key, Value: value})
		return errors.Join(err, checkKey(line.Key))
	}
	line.Data, line.ACL = value, convertAll(line.Grants, aclEntry.decode)
	p.Znodes = append(p.Znodes, line.Znode)
	return err
}

// CheckValues returns an error if a key of a backup has a value that no client could write.
func CheckValues(puts []kv.Command) error {
	for _, put := range puts {
		if len(put.Value) > maxValueBytes {
			return NewError(TooLarge, fmt.Sprintf("the key %q of the backup has %d bytes, and the limit is %d", put.Key, len(put.Value), maxValueBytes), "")
		}
	}
	return nil
}
