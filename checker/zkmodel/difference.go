package zkmodel

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// difference is the first place at which a value of the service differs from the model's.
type difference struct {
	// field names the place, such as "Stat.Version".
	field string
	// got is the service's value there, and want the model's.
	got, want string
}

// differ compares two values, and returns nil if they are equal.
func differ[T comparable](field string, got, want T) *difference {
	if got == want {
		return nil
	}
	return &difference{field: field, got: format(got), want: format(want)}
}

// listDifference compares two lists, and returns nil if they are equal.
func listDifference[T comparable](field string, got, want []T) *difference {
	if slices.Equal(got, want) {
		return nil
	}
	return &difference{field: field, got: format(got), want: format(want)}
}

// structDifference compares two structs field by field, and returns nil if they are equal.
func structDifference[T any](prefix string, got, want T) *difference {
	a, b := reflect.ValueOf(got), reflect.ValueOf(want)
	for i := range a.NumField() {
		if x, y := a.Field(i).Interface(), b.Field(i).Interface(); !reflect.DeepEqual(x, y) {
			return &difference{field: prefix + a.Type().Field(i).Name, got: format(x), want: format(y)}
		}
	}
	return nil
}

// within returns the difference with a prefix before its field, or nil if there is no difference.
func (d *difference) within(prefix string) *difference {
	if d == nil {
		return nil
	}
	return &difference{field: prefix + d.field, got: d.got, want: d.want}
}

// resultDifference compares two results, and returns nil if they are equal.
func resultDifference(got, want *tree.Result) *difference {
	d := cmp.Or(differ("Code", got.Code, want.Code), differ("Op", got.Op, want.Op), differ("Path", got.Path, want.Path),
		differ("Data", got.Data, want.Data), differ("NoData", got.NoData, want.NoData), listDifference("ACL", got.ACL, want.ACL),
		listDifference("Children", got.Children, want.Children), differ("Count", got.Count, want.Count),
		listDifference("Identities", got.Identities, want.Identities), differ("number of Parts", len(got.Parts), len(want.Parts)))
	if d == nil && got.Stat != want.Stat {
		d = structDifference("Stat.", got.Stat, want.Stat)
	}
	for i := 0; d == nil && i < len(want.Parts); i++ {
		if d = resultDifference(&got.Parts[i], &want.Parts[i]); d != nil {
			return d.within(fmt.Sprintf("Parts[%d].", i))
		}
	}
	return d
}

// format returns a value as a violation shows it, shortened if it is long.
func format(value any) string {
	const lengthMax = 200
	var text string
	switch v := value.(type) {
	case tree.Code:
		text = describeCode(v)
	case string, []string:
		text = fmt.Sprintf("%q", v)
	default:
		text = fmt.Sprint(v)
	}
	if len(text) > lengthMax {
		return strings.ToValidUTF8(text[:lengthMax], "") + "…"
	}
	return text
}

// codeNames holds the names of the error codes in ZooKeeper's KeeperException.
var codeNames = map[tree.Code]string{
	tree.OK: "OK", tree.RuntimeInconsistency: "RuntimeInconsistency", tree.MarshallingError: "MarshallingError", tree.Unimplemented: "Unimplemented",
	tree.ConnectionLoss: "ConnectionLoss",
	tree.BadArguments:   "BadArguments", tree.NewConfigNoQuorum: "NewConfigNoQuorum", tree.ReconfigInProgress: "ReconfigInProgress",
	tree.NoNode: "NoNode", tree.NoAuth: "NoAuth", tree.BadVersion: "BadVersion", tree.NoChildrenForEphemerals: "NoChildrenForEphemerals",
	tree.NodeExists: "NodeExists", tree.NotEmpty: "NotEmpty", tree.SessionExpired: "SessionExpired", tree.InvalidACL: "InvalidACL",
	tree.AuthFailed: "AuthFailed", tree.SessionMoved: "SessionMoved", tree.NotReadOnly: "NotReadOnly", tree.NoWatcher: "NoWatcher",
	tree.ReconfigDisabled: "ReconfigDisabled", tree.QuotaExceeded: "QuotaExceeded",
}

// describeCode returns the name of an error code, or its number if it has none.
func describeCode(code tree.Code) string { return cmp.Or(codeNames[code], fmt.Sprint(int(code))) }

// describe returns a message between a client and a server in words.
func describe(message any) string {
	if describer, ok := message.(interface{ Describe() string }); ok {
		return describer.Describe()
	}
	return fmt.Sprintf("%T", message)
}

// DescribeMessage returns a message between a client and a server with all its fields that are not zero, on one line.
func DescribeMessage(message protocols.Message) string {
	switch m := message.(type) {
	case zookeeper.Response:
		return fmt.Sprintf("response %d at %s: %s", m.Xid, hex(m.Zxid), describeFields(reflect.ValueOf(m.Result)))
	case zookeeper.WatchEvent:
		return fmt.Sprintf("event at %s: %q", hex(m.Zxid), m.Describe())
	case zookeeper.Request:
		return fmt.Sprintf("request %d: %s %s", m.Xid, describeRequest(&m), describeFields(reflect.ValueOf(m)))
	}
	return fmt.Sprintf("%T %s", message, describeFields(reflect.ValueOf(message)))
}

// describeFields formats a value without the fields that are zero, and with its zxids in hexadecimal.
func describeFields(v reflect.Value) string {
	var parts []string
	switch v.Kind() {
	case reflect.Struct:
		for field, value := range v.Fields() {
			if isZxid := strings.HasSuffix(strings.ToLower(field.Name), "zxid"); isZxid && !value.IsZero() {
				parts = append(parts, field.Name+":"+hex(value.Int()))
			} else if !value.IsZero() {
				parts = append(parts, field.Name+":"+describeFields(value))
			}
		}
		return "{" + strings.Join(parts, " ") + "}"
	case reflect.Slice:
		for i := range v.Len() {
			parts = append(parts, describeFields(v.Index(i)))
		}
		return "[" + strings.Join(parts, " ") + "]"
	}
	return format(v.Interface())
}

// describeOperation returns an operation in words.
func describeOperation(o *tree.Operation) string {
	return describeRequest(&zookeeper.Request{Operation: *o})
}

// describeRequest returns a request in words, with the arguments that decide whether it succeeds.
func describeRequest(r *zookeeper.Request) string {
	text := strings.Trim(fmt.Sprintf("%q", r.Describe()), `"`) // A path may hold control characters.
	switch o := &r.Operation; o.Op {
	case tree.Delete, tree.SetData, tree.SetACL:
		return fmt.Sprintf("%s, version %d", text, o.Version)
	case tree.Reconfigure:
		return fmt.Sprintf("%s %+v", text, r.Reconfig)
	case zookeeper.AddWatch, zookeeper.CheckWatches, zookeeper.RemoveWatches:
		return fmt.Sprintf("%s, type %d", text, r.WatchRequest.Kind)
	}
	return text
}
