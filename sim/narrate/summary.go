package narrate

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/support/lazyregexp"
)

// FieldByPath returns the value that a path of field names and method calls leads to, such as
// "Meta.Epoch" or "History.Last()". It returns an error if a part of the path does not exist.
func FieldByPath(root any, path string) (reflect.Value, error) {
	v := reflect.ValueOf(root)
	for name := range strings.SplitSeq(path, ".") {
		for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
			v = v.Elem()
		}
		if v.Kind() != reflect.Struct {
			return v, fmt.Errorf("cannot select field %s: the value is nil or not a struct", name)
		}
		of := v.Type()
		if method, ok := strings.CutSuffix(name, "()"); ok && v.CanAddr() && v.Addr().MethodByName(method).IsValid() {
			v = v.Addr().MethodByName(method).Call(nil)[0]
		} else if v = v.FieldByName(name); !v.IsValid() {
			var known []string
			for _, f := range reflect.VisibleFields(of) {
				known = append(known, f.Name)
			}
			return v, fmt.Errorf("%s has no field %q: %s", of, name, hint.For(name, known))
		}
	}
	return v, nil
}

// SummarizeField formats one field of a node's state briefly, for display. path names the field,
// such as "Meta.Epoch"; the result is "" if the node has no such field. Maps and slices are
// abbreviated, for example to a map's keys or a slice's length.
func (n *Narrator) SummarizeField(node protocols.Node, path string) string {
	for wrapper, wraps := node.(interface{ Unwrap() protocols.Node }); wraps; wrapper, wraps = node.(interface{ Unwrap() protocols.Node }) {
		if node = wrapper.Unwrap(); node == nil { // The wrapped node has not started yet.
			return ""
		}
	}
	v, err := FieldByPath(node, path)
	if err != nil {
		return ""
	}
	switch v.Kind() {
	case reflect.Map:
		var keys []string
		for entries := v.MapRange(); entries.Next(); {
			key := n.formatValue(entries.Key(), false)
			if entries.Value().CanInt() {
				key += "=" + fmt.Sprint(entries.Value().Int())
			}
			keys = append(keys, key)
		}
		slices.Sort(keys)
		return cmp.Or(strings.Join(keys, " "), None)
	case reflect.Slice:
		if _, err := FieldByPath(reflect.Zero(v.Type().Elem()).Interface(), "ID"); err == nil {
			var ids []string
			for _, element := range v.Seq2() {
				ids = append(ids, n.formatValue(element.FieldByName("ID"), false))
			}
			return cmp.Or(strings.Join(ids, " "), None)
		}
		if v.Len() == 1 {
			if state, err := FieldByPath(v.Index(0).Interface(), "State"); err == nil {
				return n.formatValue(state, false)
			}
		}
		return fmt.Sprint(v.Len())
	}
	return n.formatValue(v, false)
}

// StoreOf returns the state machine that holds a node's data, or nil.
func StoreOf(node protocols.Node) (store protocols.StateMachine) {
	if replica, ok := protocols.As[protocols.Replica](node); ok {
		return replica.StateMachine()
	}
	// A participant of a commit protocol has a store, but is not a replica.
	if committed, err := FieldByPath(node, "Store.Committed"); err == nil && committed.CanAddr() {
		store, _ = committed.Addr().Interface().(protocols.StateMachine)
	}
	return store
}

// StoredValue returns, for display, the value of a key in a node's key-value store, or a dash if
// the key does not exist. It returns the zero Message if the node has no such store or is not
// responsible for the key.
func (n *Narrator) StoredValue(node protocols.Node, key string) i18n.Message {
	store := StoreOf(node)
	if shard, ok := protocols.As[protocols.ShardReplica](node); store == nil || ok && !shard.OwnsKey(key) {
		return i18n.Message{}
	}
	get := kv.Command{Op: kv.Get, Key: key}
	result, _ := store.Query(get)
	if r, ok := result.(kv.Result); ok && !r.Found {
		return i18n.Plain(None)
	}
	return n.describeResult(get, result)
}

// Keys returns the sorted keys that the given key-value commands and transactions access.
func Keys(commands []protocols.Command) []string {
	keys := map[string]bool{}
	for _, command := range commands {
		switch c := command.(type) {
		case kv.Command:
			keys[c.Key] = true
		case kv.Transaction:
			for _, one := range c.Commands {
				keys[one.Key] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(keys))
}

// None is the text that is displayed for an empty set or a missing value.
const None = "–"

// State returns the complete state of a node, as one line "path: value" for each non-zero field.
func (n *Narrator) State(node protocols.Node) (lines []string) {
	n.visitLeaves(reflect.ValueOf(node), "", false, func(path string, v reflect.Value) {
		lines = append(lines, path[min(1, len(path)):]+": "+n.Value(v.Interface()))
	})
	return lines
}

// keyFieldNames lists the names of the message fields that usually determine how the receiver
// reacts. The label of a message's arrow in a diagram shows these fields in preference to others.
var keyFieldNames = strings.Fields("Ballot Epoch Term Zxid LastZxid Slot Transaction Vote Decision Leader Promised Commit Committed Chosen Granted Key Value")

// maxLabelFields is the largest number of fields that a message may have and still be shown in full
// on its arrow in a space-time diagram.
const maxLabelFields = 3

// labelFromFields returns a label for a message that its protocol does not label: the message's
// type and its most important fields, such as a term or a command. Of a message with few fields, or
// with no important one, it shows the first fields.
func (n *Narrator) labelFromFields(message protocols.Message) string {
	switch message.(type) {
	case describer, fmt.Stringer:
		return n.Value(message)
	}
	var names, all, chosen []string
	n.visitLeaves(reflect.ValueOf(message), "", true, func(path string, v reflect.Value) {
		name, text := path[strings.LastIndexByte(path, '.')+1:], n.Value(v.Interface())
		switch value := v.Interface().(type) {
		case kv.Command:
			text = n.Value(n.abbreviateCommand(value))
		case string:
			text = n.Value(n.abbreviateValue(value))
		}
		switch v.Interface().(type) {
		case protocols.Nonce, protocols.ClientID:
		case kv.Command, kv.Transaction:
			all, chosen = append(all, text), append(chosen, text)
		default:
			if v.Kind() == reflect.Map || name == "Request" && v.CanUint() { // The number of a request explains nothing.
				return
			}
			words := strings.ToLower(wordBoundary().ReplaceAllString(name, "$1 $2"))
			if v.Kind() != reflect.Bool {
				words = strings.TrimSpace(words + " " + text)
			}
			if all = append(all, words); slices.Contains(keyFieldNames, name) && !slices.Contains(names, name) {
				names, chosen = append(names, name), append(chosen, all[len(all)-1])
			}
		}
	})
	if len(chosen) == 0 {
		chosen = all[:min(len(all), maxLabelFields)]
	} else if len(all) <= maxLabelFields {
		chosen = append(chosen, slices.DeleteFunc(all, func(text string) bool { return slices.Contains(chosen, text) })...)
	}
	return strings.TrimSpace(TypeName(message) + " " + strings.Join(chosen, ", "))
}

// wordBoundary matches the place where a new word begins inside a Go name.
var wordBoundary = lazyregexp.New(`([a-z])([A-Z])`)

// visitLeaves calls visit for every non-zero field of the struct v, descending into nested structs.
// visit receives the field's full name, such as "Meta.Epoch", with path as its prefix. If
// enterSlices is true, visitLeaves also descends into the last element of each slice.
func (n *Narrator) visitLeaves(v reflect.Value, path string, enterSlices bool, visit func(path string, v reflect.Value)) {
	if !v.IsValid() || v.IsZero() || !v.CanInterface() {
		return
	}
	switch v.Interface().(type) {
	case kv.Command, kv.Transaction, describer, fmt.Stringer:
		visit(path, v)
		return
	}
	switch kind := v.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		n.visitLeaves(v.Elem(), path, enterSlices, visit)
	case kind == reflect.Struct:
		for i := range v.NumField() {
			n.visitLeaves(v.Field(i), path+"."+v.Type().Field(i).Name, enterSlices, visit)
		}
	case kind == reflect.Slice && enterSlices && v.Len() > 0 && v.Type().Elem().Kind() != reflect.Uint8:
		n.visitLeaves(v.Index(v.Len()-1), path, enterSlices, visit)
	default:
		visit(path, v)
	}
}
