package narrate

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/lazyregexp"
)

// Value formats a message, a command or any other value for the user. Client commands appear as
// people write them ("write x=1"), and structs as their type and non-zero fields. Nodes and clients
// appear by name. The text is cut off after n.MaxValueLength characters.
func (n *Narrator) Value(v any) string {
	text := n.formatValue(reflect.ValueOf(v), true)
	if runes := []rune(text); n.MaxValueLength > 0 && len(runes) > n.MaxValueLength {
		return string(runes[:n.MaxValueLength]) + "…"
	}
	return text
}

// describer is implemented by values that provide their own text for people.
type describer interface{ Describe() string }

// formatValue formats v without a limit on the length. If withType is true, a struct is preceded by
// the name of its type.
func (n *Narrator) formatValue(v reflect.Value, withType bool) string {
	if !v.IsValid() {
		return "nothing"
	}
	switch known := v.Interface().(type) {
	case protocols.NodeID:
		return n.NodeName(known)
	case protocols.ClientID:
		return n.ClientName(known)
	case time.Duration:
		return known.String()
	case kv.Command:
		return formatCommand(&known)
	case kv.Transaction:
		return formatTransaction(known.Commands)
	case protocols.Reconfigure:
		return "change the members to " + strings.Trim(n.formatValue(reflect.ValueOf(known.Members), false), "[]")
	case protocols.TransferLeadership:
		return "hand over to " + n.NodeName(known.To)
	case describer:
		return known.Describe()
	case fmt.Stringer:
		if v.Kind() != reflect.Pointer || !v.IsNil() {
			return known.String()
		}
	}
	return n.formatByKind(v, withType)
}

// formatByKind formats a value that has no String or Describe method, according to its
// reflect.Kind.
func (n *Narrator) formatByKind(v reflect.Value, withType bool) string {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		if v.IsNil() {
			return "nothing"
		}
		return n.formatValue(v.Elem(), true)
	case reflect.Struct:
		return n.formatStruct(v, withType)
	case reflect.Slice, reflect.Array:
		if v.Type().Elem().Kind() == reflect.Uint8 && v.Kind() == reflect.Slice {
			return strconv.Quote(string(v.Bytes()))
		}
		items := make([]string, 0, v.Len())
		for i := range v.Len() {
			items = append(items, n.formatValue(v.Index(i), false))
		}
		return "[" + strings.Join(items, " ") + "]"
	case reflect.Map:
		var items []string
		for entries := v.MapRange(); entries.Next(); {
			items = append(items, n.formatValue(entries.Key(), false)+": "+n.formatValue(entries.Value(), false))
		}
		slices.Sort(items)
		return "{" + strings.Join(items, ", ") + "}"
	case reflect.String:
		return formatString(v.String())
	}
	return fmt.Sprint(v.Interface())
}

// formatStruct formats the non-zero fields of a struct, as in "Ack{Epoch: 3}".
func (n *Narrator) formatStruct(v reflect.Value, withType bool) string {
	var fields []string
	for i := range v.NumField() {
		f, name := v.Field(i), v.Type().Field(i).Name
		if _, nonce := f.Interface().(protocols.Nonce); f.IsZero() || nonce && n.MaxValueLength > 0 {
			continue
		}
		if f.Kind() == reflect.Interface && f.Elem().Type().Name() == name && name != "Command" {
			fields = append(fields, n.formatValue(f, true)) // Transaction: Transaction{…}
		} else {
			fields = append(fields, name+": "+n.formatValue(f, false))
		}
	}
	text := "{" + strings.Join(fields, ", ") + "}"
	switch {
	case !withType:
		return text
	case len(fields) == 0:
		return protocols.TypeName(v.Type())
	}
	return protocols.TypeName(v.Type()) + text
}

// TypeName returns the name of a value's type, without its package.
func TypeName(v any) string {
	if v == nil {
		return "<nil>"
	}
	if message, ok := v.(protocols.OpaqueMessage); ok {
		return message.MessageType()
	}
	if name := protocols.TypeName(reflect.TypeOf(v)); name != "" {
		return name
	}
	name := reflect.TypeOf(v).String()
	return name[strings.LastIndexByte(name, '.')+1:]
}

// singleWord matches a string that can be shown without quotes.
var singleWord = lazyregexp.New(`^[^\s"]+$`)

// formatString returns text in quotes unless it is a single word. Of a very long text it returns
// only the beginning and the length.
func formatString(text string) string {
	const maxBytes, prefixBytes = 1000, 20
	if len(text) > maxBytes {
		return fmt.Sprintf("%s… (%d bytes)", formatString(strings.ToValidUTF8(text[:prefixBytes], "")), len(text))
	}
	if singleWord().MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}

// formatTransaction formats the commands of a transaction. If the first two subtract an amount from
// one key and add it to another, they are shown as a transfer.
func formatTransaction(commands []kv.Command) string {
	var parts []string
	if len(commands) > 1 && commands[0].Op == kv.Add && commands[1].Op == kv.Add && commands[0].Value == "-"+commands[1].Value {
		parts = append(parts, fmt.Sprintf("transfer %s from %s to %s", commands[1].Value, commands[0].Key, commands[1].Key))
		commands = commands[2:]
	}
	for i := range commands {
		parts = append(parts, formatCommand(&commands[i]))
	}
	return strings.Join(parts, "; ")
}

// formatCommand formats a command of the key-value store, as in "write x=1".
func formatCommand(c *kv.Command) string {
	switch c.Op {
	case kv.Get:
		return "read " + c.Key
	case kv.Put:
		return "write " + c.Key + "=" + formatString(c.Value)
	case kv.Delete:
		return "delete " + c.Key
	case kv.CAS:
		if c.Absent {
			return "create " + c.Key + "=" + formatString(c.Value)
		}
		return "cas " + c.Key + " from " + formatString(c.Expect) + " to " + formatString(c.Value)
	}
	return fmt.Sprintf("%s %s to %s", c.Op, formatString(c.Value), c.Key)
}

// describeResult describes the result of a client's command to the user. command may be nil if the
// caller does not know it. A result that carries no value then has an empty description.
func (n *Narrator) describeResult(command protocols.Command, result protocols.Result) i18n.Message {
	switch result := result.(type) {
	case nil:
		if command == nil {
			return i18n.Message{}
		}
		return i18n.New("narrate.result.ok")
	case kv.Result:
		c, _ := command.(kv.Command)
		return describeKVResult(&c, &result)
	case kv.TransactionResult:
		c, _ := command.(kv.Transaction)
		if result.Error != "" {
			return i18n.New("narrate.result.error", "Error", result.Error)
		}
		parts := make([]i18n.Message, len(result.Results))
		for i := range result.Results {
			var part kv.Command
			if i < len(c.Commands) {
				part = c.Commands[i]
			}
			parts[i] = describeKVResult(&part, &result.Results[i])
		}
		if result.Aborted {
			return i18n.New("narrate.result.aborted", "Results", i18n.Clauses(parts...))
		}
		return i18n.Clauses(parts...)
	}
	return i18n.Plain(n.Value(result))
}

// describeKVResult describes the result of one command of the key-value store. c.Op is empty
// if the command is not known.
func describeKVResult(c *kv.Command, r *kv.Result) i18n.Message {
	previous := i18n.New("narrate.result.nothing")
	if r.Found {
		previous = i18n.Plain(formatString(r.Value))
	}
	switch {
	case r.Error != "":
		return i18n.New("narrate.result.error", "Error", r.Error)
	case c.Op == kv.Get, c.Op == "" && r.Found:
		return previous
	case c.Op == "" && !r.Swapped:
		return i18n.Message{}
	case (c.Op == kv.CAS || c.Op == kv.Add) && !r.Swapped:
		return i18n.New("narrate.result.not-swapped", "Value", previous)
	case c.Op == kv.Delete && !r.Found:
		return i18n.New("narrate.result.nothing-deleted")
	}
	return i18n.New("narrate.result.ok")
}
