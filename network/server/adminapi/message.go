package adminapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// The limits on a key-value command that is sent over HTTP.
const (
	// maxKeyBytes is the length of the longest key.
	maxKeyBytes = 1 << 10
	// maxValueBytes is the length of the longest value.
	maxValueBytes = 1 << 20
	// maxTransactionCommands is the largest number of commands in a transaction.
	maxTransactionCommands = 128
)

// MaxBodyBytes is the size of the largest request body, except for a backup.
const MaxBodyBytes = 8 << 20

// strictString is a string whose JSON decoding fails on invalid UTF-8 and on half of a surrogate pair.
// Package json would replace both by U+FFFD, and so store a value that the client never sent.
type strictString string

// UnmarshalJSON implements json.Unmarshaler.
func (s *strictString) UnmarshalJSON(b []byte) error {
	isQuoted := len(b) >= 2 && b[0] == '"' && b[len(b)-1] == '"'
	if isQuoted && bytes.IndexByte(b, '\\') < 0 && utf8.Valid(b) { // Package json has checked the syntax.
		*s = strictString(b[1 : len(b)-1])
		return nil
	}
	if err := json.Unmarshal(b, (*string)(s)); err != nil || !strings.Contains(string(*s), "\uFFFD") {
		return err
	}
	source := string(b)
	escapes := strings.ToLower(strings.ReplaceAll(source, `\\`, ""))
	if strings.Count(string(*s), "\uFFFD") != strings.Count(source, "\uFFFD")+strings.Count(escapes, `\ufffd`) {
		return errors.New(`a string is not UTF-8, or has half of a surrogate pair; send bytes as "base64"`)
	}
	return nil
}

// Value is the JSON form of a string with arbitrary bytes. At most one of its fields is set.
type Value struct {
	// Text holds the string if it is valid UTF-8.
	Text *strictString `json:"value,omitempty"`
	// Base64 holds any other string.
	Base64 []byte `json:"base64,omitzero"`
}

// NewValue wraps s, a string of arbitrary bytes, in a Value, the form in which the HTTP API sends
// such strings in JSON.
func NewValue(s string) Value {
	if utf8.ValidString(s) {
		return Value{Text: (*strictString)(&s)}
	}
	return Value{Base64: []byte(s)}
}

// optional returns the string that v holds, whether it was sent as plain text or as base64. It
// returns "" if it was sent as neither.
func (v Value) optional() string {
	if v.Text != nil {
		return string(*v.Text)
	}
	return string(v.Base64)
}

// required returns the string that v carries. A Value has alternative fields for different
// encodings of that string, and it is an error unless exactly one of them is set.
func (v Value) required() (string, error) {
	switch {
	case v.Text != nil && v.Base64 != nil:
		return "", errors.New(`both "value" and "base64" are given`)
	case v.Text == nil && v.Base64 == nil:
		return "", errors.New(`neither "value" nor "base64" is given`)
	}
	return v.optional(), nil
}

// convertAll returns convert(item) for each of items, or nil if items is empty.
func convertAll[From, To any](items []From, convert func(From) To) (converted []To) {
	for _, item := range items {
		converted = append(converted, convert(item))
	}
	return converted
}

// Command is the body of POST /v1/command: the JSON form of a kv.Command, or of a kv.Transaction if
// Commands is set.
type Command struct {
	// Op is the operation, such as get or put.
	Op kv.Op `json:"op,omitempty"`
	// Key is the key that the operation reads or writes.
	Key strictString `json:"key,omitempty"`
	// Value is the operand of every operation except get and delete.
	Value
	// Expect is the value that the key must have for a compare-and-swap to succeed.
	Expect *strictString `json:"expect,omitempty"`
	// Absent makes a compare-and-swap succeed only if the key does not exist.
	Absent bool `json:"absent,omitempty"`
	// Commands holds the key-value commands of a transaction. If it is set, no other field may be.
	Commands []Command `json:"commands,omitzero"`
}

// encodeCommand returns the JSON form of a key-value command that is not a transaction.
func encodeCommand(c kv.Command) Command {
	encoded := Command{Op: c.Op, Key: strictString(c.Key), Absent: c.Absent}
	if c.Op != kv.Get && c.Op != kv.Delete {
		encoded.Value = NewValue(c.Value)
	}
	if c.Op == kv.CAS && !c.Absent {
		encoded.Expect = (*strictString)(&c.Expect)
	}
	return encoded
}

// Decode validates c, and returns the kv.Command or kv.Transaction that it stands for.
func (c Command) Decode() (protocols.Command, error) {
	switch {
	case c.Commands == nil:
		return c.decodeSingle()
	case c.Op != "" || c.Key != "":
		return nil, errors.New(`a transaction has only the field "commands"`)
	case len(c.Commands) == 0 || len(c.Commands) > maxTransactionCommands:
		return nil, fmt.Errorf("the transaction has %d commands, use 1 to %d", len(c.Commands), maxTransactionCommands)
	}
	var transaction kv.Transaction
	for i, part := range c.Commands {
		command, err := part.decodeSingle()
		if err != nil {
			return nil, fmt.Errorf("command %d: %w", i+1, err)
		}
		transaction.Commands = append(transaction.Commands, command)
	}
	return transaction, nil
}

// decodeSingle validates a command that is not a transaction, and returns it as a kv.Command.
func (c Command) decodeSingle() (command kv.Command, err error) {
	if !slices.Contains([]kv.Op{kv.Get, kv.Put, kv.CAS, kv.Delete, kv.Add, kv.Append}, c.Op) {
		return command, fmt.Errorf("no operation %q; there are: get, put, delete, cas, add, append", c.Op)
	}
	command = kv.Command{Op: c.Op, Key: string(c.Key), Expect: Value{Text: c.Expect}.optional(), Absent: c.Absent}
	if c.Op != kv.Get && c.Op != kv.Delete {
		if command.Value, err = c.required(); err != nil {
			return command, err
		}
	}
	switch {
	case c.Commands != nil:
		return command, errors.New("transactions cannot be nested")
	case c.Op == kv.CAS && c.Absent == (c.Expect != nil):
		return command, errors.New(`a cas needs either "expect": "…" or "absent": true`)
	case !utf8.ValidString(command.Expect):
		return command, errors.New("the expected value is not UTF-8")
	case len(command.Value) > maxValueBytes:
		return command, NewError(TooLarge, fmt.Sprintf("the value has %d bytes, and the limit is %d", len(command.Value), maxValueBytes), "")
	}
	return command, checkKey(command.Key)
}

// ProbeKey is a key that no client can write. A node reads it to test whether it can serve.
const ProbeKey = "\x00probe"

// ClientKeys returns the keys that clients can read, with their values, in increasing order.
func ClientKeys(j *kv.Journal) iter.Seq2[string, string] { return j.Values.From("\x01") }

// checkKey returns an error if a key for the key-value store is empty, too long or not UTF-8, or if
// it begins with a zero byte, which is reserved for the server's own keys.
func checkKey(key string) error {
	switch {
	case key == "" || len(key) > maxKeyBytes:
		return fmt.Errorf("the key has %d bytes, use 1 to %d", len(key), maxKeyBytes)
	case key[0] == 0:
		return errors.New("the key begins with a zero byte; such keys are reserved for the server")
	case !utf8.ValidString(key):
		return errors.New("the key is not UTF-8")
	}
	return nil
}

// Result is the response to POST /v1/command: the JSON form of a kv.Result or a kv.TransactionResult.
type Result struct {
	// Found is true if the key existed before the command.
	Found bool `json:"found,omitempty"`
	// Swapped is true if the condition of a conditional write held, so that the write was made.
	Swapped bool `json:"swapped,omitempty"`
	// Value is the value that the command read.
	Value
	// Aborted is true if a transaction had no effect.
	Aborted bool `json:"aborted,omitempty"`
	// Results holds the result of each command of a transaction, up to the one that aborted it.
	Results []Result `json:"results,omitempty"`
	// Error says why the state machine rejected the command, if it did.
	Error string `json:"error,omitempty"`
}

// EncodeResult returns the JSON form of a kv.Result or a kv.TransactionResult. A result of any other
// type is an error.
func EncodeResult(result protocols.Result) (Result, error) {
	switch r := result.(type) {
	case kv.Result:
		return encodeSingleResult(r), nil
	case kv.TransactionResult:
		return Result{Aborted: r.Aborted, Results: convertAll(r.Results, encodeSingleResult), Error: r.Error}, nil
	}
	return Result{}, fmt.Errorf("the node answers with a %T", result)
}

// encodeSingleResult returns the JSON form of the result of a key-value command that is not a
// transaction.
func encodeSingleResult(r kv.Result) Result {
	encoded := Result{Found: r.Found, Swapped: r.Swapped, Error: r.Error}
	if r.Value != "" {
		encoded.Value = NewValue(r.Value)
	}
	return encoded
}

// decodeSingle converts the result of a key-value command that is not a transaction from its JSON
// form.
func (r Result) decodeSingle() kv.Result {
	return kv.Result{Found: r.Found, Swapped: r.Swapped, Value: r.optional(), Error: r.Error}
}

// Status is the response to GET /v1/status. It holds the view of one node, which may be outdated.
type Status struct {
	// Schema is the version of this format, 1.
	Schema int `json:"schema"`
	// ID is the node's ID.
	ID protocols.NodeID `json:"id"`
	// Cluster is the name of the node's cluster.
	Cluster string `json:"cluster"`
	// Identity is the random identity that the cluster got when it was formed, in 16 hexadecimal digits.
	Identity string `json:"identity,omitempty"`
	// Protocol is the name of the protocol that the node runs.
	Protocol string `json:"protocol"`
	// Version is the release and the commit of the node's program.
	Version string `json:"version"`
	// Role is the protocol's name for the node's role, such as "following".
	Role string `json:"role"`
	// Leading is true if the node considers itself the established leader.
	Leading bool `json:"leading"`
	// Epoch is the highest epoch, term or ballot that the node has seen.
	Epoch uint64 `json:"epoch"`
	// Members holds the nodes that vote.
	Members []protocols.NodeID `json:"members"`
	// Recovering is true if the node's disk was replaced or damaged, and its vote does not count yet.
	Recovering bool `json:"recovering,omitempty"`
	// Revision says how recent the node's data is: the last zxid for a ZooKeeper tree, or the
	// number of changes so far for a key-value store.
	Revision uint64 `json:"revision"`
	// Keys is the number of keys or znodes that the node holds.
	Keys int `json:"keys"`
	// Connected holds the peers to which the node has a connection.
	Connected []protocols.NodeID `json:"connected"`
	// DiskStall describes an fsync that has been outstanding for too long. It is "" if there is none.
	DiskStall string `json:"diskStall,omitempty"`
	// Procedure is the job of an operator that is in progress, if there is one.
	Procedure tree.Procedure `json:"procedure,omitempty"`
	// HistorySince is the earliest moment for which the node keeps its znodes, so that later writes can be undone.
	HistorySince time.Time `json:"historySince,omitzero"`
	// Doubts counts the transactions of an atomic commit protocol that may need an operator.
	Doubts DoubtSummary `json:"doubts,omitzero"`
	// Tree compares the size of the znodes with their quota.
	Tree TreeUsage `json:"tree,omitzero"`
}

// TreeUsage is the size of a tree and its quota, as one node sees them. The leader's quota is in force.
type TreeUsage struct {
	// Bytes is the size as the quota counts it.
	Bytes int64 `json:"bytes"`
	// Quota is the limit of Bytes, or 0 for none.
	Quota int64 `json:"quota,omitempty"`
	// LimitedBy is the voter that has room for no more.
	LimitedBy protocols.NodeID `json:"limitedBy,omitempty"`
}

// Members is the body of PUT /members, the request to change the cluster's voting members.
type Members struct {
	// Members holds the nodes that are to vote.
	Members []protocols.NodeID `json:"members"`
}

// IdempotencyHeader is the HTTP header that has the same value in all attempts of one membership
// change (PUT /members), so that the change is made only once. Its value is a number from 1 to
// MaxIdempotencyKey.
const IdempotencyHeader = "Idempotency-Key"

// MaxIdempotencyKey is the largest value of the HTTP header Idempotency-Key. That value serves as
// the request's client ID, and the nodes reserve higher client IDs for themselves.
const MaxIdempotencyKey = 1<<31 - 1

// Leader is the body of PUT /leader, the request to transfer the leadership.
type Leader struct {
	// Leader is the node that is to lead next, or 0 for any other member.
	Leader protocols.NodeID `json:"leader"`
}

// Mark is the response to POST /mark, which appends a log entry at which every node hashes its data
// so that the replicas can be compared.
type Mark struct {
	// Name identifies the new log entry at which the nodes hash their data.
	Name string `json:"mark"`
	// Members holds the nodes that vote.
	Members []protocols.NodeID `json:"members,omitempty"`
}

// Digest is the response to GET /digest: the hash of one node's data at a given log entry. Replicas
// with equal hashes at the same entry held equal data there.
type Digest struct {
	// Mark identifies the point in the log at which the data was hashed. It is the name in a marker
	// entry that was written to the log for this purpose.
	Mark string `json:"mark"`
	// Revision is the node's last zxid, or its number of changes to keys, when the data was hashed.
	Revision uint64 `json:"revision,omitempty"`
	// SHA256 is the hash of all the node's keys or znodes, in hexadecimal.
	SHA256 string `json:"sha256,omitempty"`
}

// RestoreResult is the response to PUT and POST /backup.
type RestoreResult struct {
	// Count is the number of keys or znodes in the backup, or in the subtree. It is 0 in the response to a commit.
	Count int `json:"count"`
	// Token is set if a subtree has been prepared. POST /backup?commit=TOKEN applies it.
	Token string `json:"token,omitempty"`
	// Written is the number of keys or znodes that this request wrote. It is 0 if the cluster had them all already.
	Written int `json:"written"`
	// Changed is how many of those written were znodes of a subtree that existed with other data, ACL or kind.
	Changed int `json:"changed,omitempty"`
	// Renumbered is how many of those written were entries of queues that have got new sequence numbers.
	Renumbered int `json:"renumbered,omitempty"`
	// Conflicts is, in a dry run, the number of znodes for which the restore would be refused. Changes then lists only those.
	Conflicts int `json:"conflicts,omitempty"`
	// Skipped is the number of znodes of a subtree that could not be restored, because they are invalid or lack a parent.
	Skipped int `json:"skipped,omitempty"`
	// Latest identifies the latest restore of a subtree, in the response to &latest.
	Latest string `json:"latest,omitempty"`
	// Kept is, in a dry run, the number of znodes in the subtree that the backup lacks, apart from ephemeral ones. They stay.
	Kept int `json:"kept,omitempty"`
	// Changes lists the first changes of a dry run, or else the first znodes that were skipped.
	Changes []tree.GraftChange `json:"changes,omitempty"`
}

// ExportStage is the body of PUT /export, and its response.
type ExportStage struct {
	// Stage is NotExporting, Preparing or Frozen. The response has the stage that the cluster has reached.
	Stage string `json:"stage"`
	// Force asks for Frozen even if some clients would lose their sessions.
	Force bool `json:"force,omitempty"`
	// Unprepared is, in the response, the number of those clients.
	Unprepared int `json:"unprepared,omitempty"`
}

// These are the stages of an export to Apache ZooKeeper; see tree.ExportStage.
const (
	NotExporting = "none"
	Preparing    = "preparing"
	Frozen       = "frozen"
)

// ExportFiles says what POST /export has written, or what it would write at the time of GET /export.
type ExportFiles struct {
	// Folder is where ZooKeeper finds the snapshot.
	Folder string `json:"folder"`
	// Zxid is the zxid of the snapshot.
	Zxid int64 `json:"zxid,omitempty"`
	// Znodes is the number of its znodes.
	Znodes int `json:"znodes,omitempty"`
	// Sessions is the number of its sessions.
	Sessions int `json:"sessions,omitempty"`
	// HasTTLs is true if ZooKeeper needs extendedTypesEnabled for it.
	HasTTLs bool `json:"hasTTLs,omitempty"`
}

// The kinds of error that the HTTP API reports in Error.Kind, besides a consensus node's own
// refusals, such as protocols.NoQuorum.
const (
	// BadRequest means that the request is malformed or invalid.
	BadRequest = "bad-request"
	// Unauthorized means that the login is missing or wrong.
	Unauthorized = "unauthorized"
	// Forbidden means that the operation is disabled, or that the request's origin or host name is
	// not allowed.
	Forbidden = "forbidden"
	// NotFound means that there is no such endpoint.
	NotFound = "not-found"
	// Compacted means that a hash of the node's data at an earlier point was requested, to compare
	// replicas, and the node can no longer provide it.
	Compacted = "compacted"
	// TooLarge means that the request or its result exceeds a size limit.
	TooLarge = "too-large"
	// Busy means that the node is overloaded, and the request can be retried later.
	Busy = "busy"
	// Stopped means that the node is starting or stopping.
	Stopped = "stopped"
	// Timeout means that the node did not get a result in time. The request may still take effect.
	Timeout = "timeout"
)

// Error is the body of an error response.
type Error struct {
	// Kind classifies the error, for example as Busy or protocols.NoQuorum.
	Kind string `json:"error"`
	// Done is "no" if the request had no effect and will have none, and "unknown" otherwise.
	Done string `json:"done"`
	// Message says what went wrong.
	Message string `json:"message"`
	// Hint says what the user can do about the error. It may be empty.
	Hint string `json:"hint,omitempty"`
}

// NewError returns an Error for a request that had no effect.
func NewError(kind, message, hint string) *Error {
	return &Error{Kind: kind, Done: "no", Message: message, Hint: hint}
}

// NewUnknownError returns an Error for a request that may have had an effect.
func NewUnknownError(kind, message, hint string) *Error {
	return &Error{Kind: kind, Done: "unknown", Message: message, Hint: hint}
}

// Error returns the kind and the message, followed by the hint on a line of its own.
func (e *Error) Error() string {
	text := e.Kind + ": " + e.Message
	if e.Hint != "" {
		text += "\n  hint: " + e.Hint
	}
	return text
}

// IsOutcomeUnknown reports whether the request may have been executed, or may still be.
func (e *Error) IsOutcomeUnknown() bool { return e.Done != "no" }
