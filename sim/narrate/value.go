package narrate

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Value shows plain data: client requests as people write them, everything else by type and
// fields. Zero fields are left out; nodes and clients appear by name.
func (n *Narrator) Value(v any) string {
	text := n.value(reflect.ValueOf(v), true)
	if runes := []rune(text); n.Most > 0 && len(runes) > n.Most {
		return string(runes[:n.Most]) + "…"
	}
	return text
}

// worded is a value that describes itself in words.
type worded interface{ Describe() string }

// value shows a value; named reports whether a struct shows its type.
func (n *Narrator) value(v reflect.Value, named bool) string {
	if !v.IsValid() {
		return "nothing"
	}
	switch known := v.Interface().(type) {
	case protocols.NodeID:
		return n.Node(known)
	case protocols.ClientID:
		return n.Who(known)
	case time.Duration:
		return known.String()
	case kv.Command:
		return command(&known)
	case kv.Transaction:
		return transaction(known.Commands)
	case protocols.Reconfigure:
		return "change the members to " + strings.Trim(n.value(reflect.ValueOf(known.Members), false), "[]")
	case protocols.TransferLeadership:
		return "hand over to " + n.Node(known.To)
	case worded:
		return known.Describe()
	case fmt.Stringer:
		if v.Kind() != reflect.Pointer || !v.IsNil() {
			return known.String()
		}
	}
	return n.composite(v, named)
}

func (n *Narrator) composite(v reflect.Value, named bool) string {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		if v.IsNil() {
			return "nothing"
		}
		return n.value(v.Elem(), true)
	case reflect.Struct:
		return n.fields(v, named)
	case reflect.Slice, reflect.Array:
		if v.Type().Elem().Kind() == reflect.Uint8 && v.Kind() == reflect.Slice {
			return strconv.Quote(string(v.Bytes()))
		}
		items := make([]string, 0, v.Len())
		for i := range v.Len() {
			items = append(items, n.value(v.Index(i), false))
		}
		return "[" + strings.Join(items, " ") + "]"
	case reflect.Map:
		var items []string
		for entries := v.MapRange(); entries.Next(); {
			items = append(items, n.value(entries.Key(), false)+": "+n.value(entries.Value(), false))
		}
		slices.Sort(items)
		return "{" + strings.Join(items, ", ") + "}"
	case reflect.String:
		return Text(v.String())
	}
	return fmt.Sprint(v.Interface())
}

func (n *Narrator) fields(v reflect.Value, named bool) string {
	var fields []string
	for i := range v.NumField() {
		f, name := v.Field(i), v.Type().Field(i).Name
		if _, nonce := f.Interface().(protocols.Nonce); f.IsZero() || nonce && n.Most > 0 {
			continue
		}
		if f.Kind() == reflect.Interface && f.Elem().Type().Name() == name && name != "Command" {
			fields = append(fields, n.value(f, true)) // Transaction: Transaction{…}
		} else {
			fields = append(fields, name+": "+n.value(f, false))
		}
	}
	text := "{" + strings.Join(fields, ", ") + "}"
	switch {
	case !named:
		return text
	case len(fields) == 0:
		return v.Type().Name()
	}
	return v.Type().Name() + text
}

// TypeName returns the name of a value's type, without its package.
func TypeName(v any) string {
	name := fmt.Sprintf("%T", v)
	return name[strings.LastIndexByte(name, '.')+1:]
}

// word is a text that needs no quotes.
var word = regexp.MustCompile(`^[^\s"]+$`)

// Text shows a text: in quotes unless it is one word, and only its beginning if it is very long.
func Text(text string) string {
	const most, shown = 1000, 20 // bytes
	if len(text) > most {
		return fmt.Sprintf("%s… (%d bytes)", Text(strings.ToValidUTF8(text[:shown], "")), len(text))
	}
	if word.MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}

// transaction shows commands that are executed as one. A transfer is shown as such.
func transaction(all []kv.Command) string {
	var parts []string
	if len(all) > 1 && all[0].Op == kv.Add && all[1].Op == kv.Add && all[0].Value == "-"+all[1].Value {
		parts = append(parts, fmt.Sprintf("transfer %s from %s to %s", all[1].Value, all[0].Key, all[1].Key))
		all = all[2:]
	}
	for i := range all {
		parts = append(parts, command(&all[i]))
	}
	return strings.Join(parts, "; ")
}

// command shows what a client asks of a kv.KV.
func command(c *kv.Command) string {
	switch c.Op {
	case kv.Get:
		return "read " + c.Key
	case kv.Put:
		return "write " + c.Key + "=" + Text(c.Value)
	case kv.Delete:
		return "delete " + c.Key
	case kv.CAS:
		if c.Absent {
			return "create " + c.Key + "=" + Text(c.Value)
		}
		return "cas " + c.Key + " from " + Text(c.Expect) + " to " + Text(c.Value)
	}
	return fmt.Sprintf("%s %s to %s", c.Op, Text(c.Value), c.Key)
}

// result describes the answer to a command, which is nil if unknown.
func (n *Narrator) result(command protocols.Command, result protocols.Result) string {
	switch result := result.(type) {
	case nil:
		if command == nil {
			return ""
		}
		return "ok"
	case kv.Result:
		c, _ := command.(kv.Command)
		return answer(&c, &result)
	case kv.TransactionResult:
		c, _ := command.(kv.Transaction)
		if result.Error != "" {
			return "error: " + result.Error
		}
		parts := make([]string, len(result.Results))
		for i := range result.Results {
			var of kv.Command
			if i < len(c.Commands) {
				of = c.Commands[i]
			}
			parts[i] = answer(&of, &result.Results[i])
		}
		if result.Aborted {
			return "aborted: " + strings.Join(parts, "; ")
		}
		return strings.Join(parts, "; ")
	}
	return n.Value(result)
}

func answer(c *kv.Command, r *kv.Result) string {
	before := "nothing"
	if r.Found {
		before = Text(r.Value)
	}
	switch {
	case r.Error != "":
		return "error: " + r.Error
	case c.Op == kv.Get, c.Op == "" && r.Found:
		return before
	case c.Op == "" && !r.Swapped:
		return ""
	case (c.Op == kv.CAS || c.Op == kv.Add) && !r.Swapped:
		return "not done, there was " + before
	case c.Op == kv.Delete && !r.Found:
		return "ok, there was nothing"
	}
	return "ok"
}
