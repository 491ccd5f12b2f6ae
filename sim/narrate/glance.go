package narrate

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/kv"
)

// Follow returns the value at a path in plain data, such as Meta.Epoch or History.Last().
func Follow(root any, path string) (reflect.Value, error) {
	v := reflect.ValueOf(root)
	for name := range strings.SplitSeq(path, ".") {
		for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
			v = v.Elem()
		}
		if v.Kind() != reflect.Struct {
			return v, fmt.Errorf("there is nothing that has a field %s", name)
		}
		of := v.Type()
		if method, is := strings.CutSuffix(name, "()"); is && v.CanAddr() && v.Addr().MethodByName(method).IsValid() {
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

// Glance summarizes a field of a node (see protocols.Protocol.Lab.SummaryFields): a map by its keys, with
// their values if those are numbers, and a list by the IDs of its elements, by the State of its
// only element, or else by its length. It is "" if the node has no such field.
func (n *Narrator) Glance(node protocols.Node, path string) string {
	for wrapper, wraps := node.(interface{ Unwrap() protocols.Node }); wraps; wrapper, wraps = node.(interface{ Unwrap() protocols.Node }) {
		node = wrapper.Unwrap()
	}
	v, err := Follow(node, path)
	if err != nil {
		return ""
	}
	switch v.Kind() {
	case reflect.Map:
		var keys []string
		for entries := v.MapRange(); entries.Next(); {
			key := n.value(entries.Key(), false)
			if entries.Value().CanInt() {
				key += "=" + fmt.Sprint(entries.Value().Int())
			}
			keys = append(keys, key)
		}
		slices.Sort(keys)
		return cmp.Or(strings.Join(keys, " "), None)
	case reflect.Slice:
		if _, err := Follow(reflect.Zero(v.Type().Elem()).Interface(), "ID"); err == nil {
			var ids []string
			for _, element := range v.Seq2() {
				ids = append(ids, n.value(element.FieldByName("ID"), false))
			}
			return cmp.Or(strings.Join(ids, " "), None)
		}
		if v.Len() == 1 {
			if state, err := Follow(v.Index(0).Interface(), "State"); err == nil {
				return n.value(state, false)
			}
		}
		return fmt.Sprint(v.Len())
	}
	return n.value(v, false)
}

// Holds returns the value that a node holds for a key; ok is false if it stores no keys.
func (n *Narrator) Holds(node protocols.Node, key string) (value string, ok bool) {
	var holds protocols.StateMachine
	if replica, is := protocols.As[protocols.Replica](node); is {
		holds = replica.StateMachine()
	} else if committed, err := Follow(node, "Store.Committed"); err == nil && committed.CanAddr() { // a participant owns it, and is no replica
		holds, _ = committed.Addr().Interface().(protocols.StateMachine)
	}
	if holds == nil {
		return "", false
	}
	if part, is := protocols.As[protocols.ShardReplica](node); is && !part.OwnsKey(key) {
		return "", true
	}
	get := kv.Command{Op: kv.Get, Key: key}
	result, known := holds.Query(get)
	if r, is := result.(kv.Result); is && !r.Found {
		return None, known
	}
	return n.result(get, result), known
}

// Keys returns the keys that commands are about, in order.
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

// None stands for an empty set or a missing value in a table.
const None = "–"

// State lists the whole state of a node, one "path: value" for each field that is not zero.
func (n *Narrator) State(node protocols.Node) (lines []string) {
	n.leaves(reflect.ValueOf(node), "", false, func(path string, v reflect.Value) {
		lines = append(lines, path[min(1, len(path)):]+": "+n.Value(v.Interface()))
	})
	return lines
}

// decisive are the fields of messages that decide what a receiver does.
var decisive = strings.Fields("Ballot Epoch Term Zxid LastZxid Slot Transaction Vote Decision Leader Promised Commit Committed Chosen Granted Key Value")

// gistWhole is how many fields a message may have for all of them to be shown.
const gistWhole = 3

// Gist labels an arrow: the type of a message with its ballot, epoch or term, and the command or
// value that it carries. Small messages, and those without such fields, are shown in full.
func (n *Narrator) Gist(message protocols.Message) string {
	var names, all, chosen []string
	n.leaves(reflect.ValueOf(message), "", true, func(path string, v reflect.Value) {
		name, text := path[strings.LastIndexByte(path, '.')+1:], n.Value(v.Interface())
		switch v.Interface().(type) {
		case protocols.Nonce:
		case kv.Command, kv.Transaction:
			all, chosen = append(all, text), append(chosen, text)
		default:
			if all = append(all, strings.ToLower(name)+" "+text); slices.Contains(decisive, name) && !slices.Contains(names, name) {
				names, chosen = append(names, name), append(chosen, all[len(all)-1])
			}
		}
	})
	if len(chosen) == 0 {
		return n.Value(message)
	}
	if len(all) <= gistWhole {
		chosen = append(chosen, slices.DeleteFunc(all, func(text string) bool { return slices.Contains(chosen, text) })...)
	}
	return TypeName(message) + " " + strings.Join(chosen, ", ")
}

// leaves visits the fields of nested structs that are not zero. If into is set it also enters the
// last element of each list.
func (n *Narrator) leaves(v reflect.Value, path string, into bool, visit func(path string, v reflect.Value)) {
	if !v.IsValid() || v.IsZero() || !v.CanInterface() {
		return
	}
	switch v.Interface().(type) {
	case kv.Command, kv.Transaction, worded, fmt.Stringer:
		visit(path, v)
		return
	}
	switch kind := v.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		n.leaves(v.Elem(), path, into, visit)
	case kind == reflect.Struct:
		for i := range v.NumField() {
			n.leaves(v.Field(i), path+"."+v.Type().Field(i).Name, into, visit)
		}
	case kind == reflect.Slice && into && v.Len() > 0 && v.Type().Elem().Kind() != reflect.Uint8:
		n.leaves(v.Index(v.Len()-1), path, into, visit)
	default:
		visit(path, v)
	}
}
