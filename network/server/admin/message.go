package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// The bounds of keys and values, in bytes, and of a transaction's commands.
const (
	KeyMost      = 1 << 10
	ValueMost    = 1 << 20
	CommandsMost = 128
)

// verbatim is a text that decodes to exactly what was sent, or not at all. The decoder
// substitutes U+FFFD for invalid UTF-8 and for half of a surrogate pair, which would write
// a value that nobody had sent.
type verbatim string

// UnmarshalJSON implements json.Unmarshaler.
func (v *verbatim) UnmarshalJSON(b []byte) error {
	if err := json.Unmarshal(b, (*string)(v)); err != nil || !strings.Contains(string(*v), "\uFFFD") {
		return err
	}
	sent := string(b)
	escaped := strings.ToLower(strings.ReplaceAll(sent, `\\`, ""))
	if strings.Count(string(*v), "\uFFFD") != strings.Count(sent, "\uFFFD")+strings.Count(escaped, `\ufffd`) {
		return errors.New(`it is not UTF-8, or has half of a surrogate pair; send bytes as "base64"`)
	}
	return nil
}

// Value is a string that JSON can hold whatever its bytes are.
type Value struct {
	Text   *verbatim `json:"value,omitempty"`
	Base64 []byte    `json:"base64,omitzero"`
}

// ValueOf returns the Value of a string.
func ValueOf(s string) Value {
	if utf8.ValidString(s) {
		return Value{Text: (*verbatim)(&s)}
	}
	return Value{Base64: []byte(s)}
}

// text returns the string, "" if there is none.
func (v Value) text() string {
	if v.Text != nil {
		return string(*v.Text)
	}
	return string(v.Base64)
}

// given returns the string, which must have been sent in exactly one way.
func (v Value) given() (string, error) {
	switch {
	case v.Text != nil && v.Base64 != nil:
		return "", errors.New(`both "value" and "base64" are given`)
	case v.Text == nil && v.Base64 == nil:
		return "", errors.New(`neither "value" nor "base64" is given`)
	}
	return v.text(), nil
}

// each converts the items of a list.
func each[From, To any](list []From, convert func(From) To) (converted []To) {
	for _, item := range list {
		converted = append(converted, convert(item))
	}
	return converted
}

// Command is one operation, as it is sent.
type Command struct {
	Op  kv.Op    `json:"op"`
	Key verbatim `json:"key"`
	Value
	Expect *verbatim `json:"expect,omitempty"`
	Absent bool      `json:"absent,omitempty"`
}

// commandOf returns the wire form of a command.
func commandOf(c kv.Command) Command {
	sent := Command{Op: c.Op, Key: verbatim(c.Key), Absent: c.Absent}
	if c.Op != kv.Get && c.Op != kv.Delete {
		sent.Value = ValueOf(c.Value)
	}
	if c.Op == kv.CAS && !c.Absent {
		sent.Expect = (*verbatim)(&c.Expect)
	}
	return sent
}

// command returns what a Command says; the error says what is wrong with it.
func (c Command) command() (made kv.Command, err error) {
	made = kv.Command{Op: c.Op, Key: string(c.Key), Expect: Value{Text: c.Expect}.text(), Absent: c.Absent}
	if c.Op != kv.Get && c.Op != kv.Delete {
		if made.Value, err = c.given(); err != nil {
			return made, err
		}
	}
	switch {
	case c.Op == kv.CAS && c.Absent == (c.Expect != nil):
		return made, errors.New(`a cas needs either "expect": "…" or "absent": true`)
	case !slices.Contains([]kv.Op{kv.Get, kv.Put, kv.CAS, kv.Delete, kv.Add, kv.Append}, c.Op):
		return made, fmt.Errorf("no operation %q; there are: get, put, delete, cas, add, append", c.Op)
	case !utf8.ValidString(made.Expect):
		return made, errors.New("what is expected is not UTF-8")
	case len(made.Value) > ValueMost:
		return made, errLarge{fmt.Errorf("the value has %d bytes, %d are the most", len(made.Value), ValueMost)}
	}
	return made, checkKey(made.Key)
}

// errLarge marks what is wrong for being too large.
type errLarge struct{ error }

func checkKey(key string) error {
	switch {
	case key == "" || len(key) > KeyMost:
		return fmt.Errorf("the key has %d bytes, use 1 to %d", len(key), KeyMost)
	case internal(key):
		return fmt.Errorf("the key begins with a zero byte: such keys are the service's own")
	case !utf8.ValidString(key):
		return fmt.Errorf("the key is not UTF-8")
	}
	return nil
}

// Transaction is several commands, as they are sent.
type Transaction struct {
	Commands []Command `json:"commands"`
}

func (t Transaction) transaction() (kv.Transaction, error) {
	var made kv.Transaction
	if len(t.Commands) == 0 || len(t.Commands) > CommandsMost {
		return made, fmt.Errorf("the transaction has %d commands, use 1 to %d", len(t.Commands), CommandsMost)
	}
	for i, sent := range t.Commands {
		command, err := sent.command()
		if err != nil {
			return made, fmt.Errorf("command %d: %w", i+1, err)
		}
		made.Commands = append(made.Commands, command)
	}
	return made, nil
}

// Result is the answer to an operation, see kv.Result. Omitted fields are false or "".
type Result struct {
	Found   bool `json:"found,omitempty"`
	Swapped bool `json:"swapped,omitempty"`
	Value
	Error string `json:"error,omitempty"`
}

// resultOf returns the wire form of a result.
func resultOf(r kv.Result) Result {
	sent := Result{Found: r.Found, Swapped: r.Swapped, Error: r.Error}
	if r.Value != "" {
		sent.Value = ValueOf(r.Value)
	}
	return sent
}

func (r Result) result() kv.Result {
	return kv.Result{Found: r.Found, Swapped: r.Swapped, Value: r.text(), Error: r.Error}
}

// TransactionResult is the answer to a Transaction.
type TransactionResult struct {
	Aborted bool     `json:"aborted"`
	Results []Result `json:"results"`
	Error   string   `json:"error,omitempty"`
}

// Status describes a node's identity and state.
type Status struct {
	Schema   int              `json:"schema"`
	ID       protocols.NodeID `json:"id"`
	Cluster  string           `json:"cluster"`
	Protocol string           `json:"protocol"`
	// Role is the protocol's name for the role; Leading says that the node is the
	// established leader, as far as it knows. Epoch is the highest that it knows.
	Role    string `json:"role"`
	Leading bool   `json:"leading"`
	Epoch   uint64 `json:"epoch"`
	// Members are the nodes that vote, as far as it knows.
	Members []protocols.NodeID `json:"members"`
	// Recovering says that its disk was replaced or damaged, and that it does not count yet.
	Recovering bool `json:"recovering,omitempty"`
	// Revision is the revision of the node's own copy, Keys its number of keys.
	Revision uint64 `json:"revision"`
	Keys     int    `json:"keys"`
	// Connected are the peers to which there is a connection.
	Connected []protocols.NodeID `json:"connected"`
	// DiskStall describes an fsync that has been outstanding for too long, "" if there is none.
	DiskStall string `json:"diskStall,omitempty"`
}

// Fault is the body of an error.
type Fault struct {
	// Kind is one of the words in the package's documentation, Done "no" or
	// "unknown".
	Kind    string `json:"error"`
	Done    string `json:"done"`
	Message string `json:"message"`
	Hint    string `json:"hint,omitempty"`
}

func (f *Fault) Error() string {
	text := f.Kind + ": " + f.Message
	if f.Hint != "" {
		text += "\n  hint: " + f.Hint
	}
	return text
}

// Unknown reports that nobody knows whether the request was, or will be, executed.
func (f *Fault) Unknown() bool { return f.Done != "no" }

// decode reads one JSON object and nothing else, with no unknown fields.
func decode(body io.Reader, into any) error {
	decoder := json.NewDecoder(body)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return fmt.Errorf("the body: %w", err)
	}
	if decoder.More() {
		return fmt.Errorf("the body goes on after its JSON object")
	}
	return nil
}
