package harness

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// A solution says nothing about its log, so this file finds it in the solution's memory, by its type. Whenever what it
// finds might mean something else, it gives up. The checks that need the log are then not made.

// memory says where a solution keeps its state. A path that is nil has not been found.
type memory struct {
	root reflect.Value
	// log leads to the slice of entries, whose fields are at the following indexes. indexField is -1 if there is none.
	log                                 fieldPath
	termField, commandField, indexField int
	// term, vote and match lead to currentTerm, votedFor and matchIndex.
	term, vote, match fieldPath
	// locks holds the mutexes of the structs that lead to the log.
	locks []lock
}

// lock is a *sync.Mutex or a *sync.RWMutex.
type lock interface {
	TryLock() bool
	Unlock()
}

// fieldPath holds the indexes of the fields that lead from the solution's Raft to a value, through structs and pointers.
type fieldPath []int

// in returns the value at the path, or the zero Value if a pointer is nil.
func (p fieldPath) in(v reflect.Value) reflect.Value {
	for _, index := range p {
		if v = reflect.Indirect(v); !v.IsValid() {
			break
		}
		v = v.Field(index)
	}
	return reflect.Indirect(v)
}

// place is a field of the solution's Raft, or of a struct in it.
type place struct {
	path fieldPath
	// name is the field's name in lower case, and kind its type, without a pointer.
	name string
	kind reflect.Type
}

// placesDepthMax is how many structs may lead to a place.
const placesDepthMax = 3

// appendPlaces appends the fields of a struct that is at the given path, and those of the solution's structs in it.
func appendPlaces(places []place, at fieldPath, outer []reflect.Type) []place {
	t := outer[len(outer)-1]
	for i := range t.NumField() {
		p := place{append(slices.Clone(at), i), strings.ToLower(t.Field(i).Name), withoutPointer(t.Field(i).Type)}
		places = append(places, p)
		isOwn := p.kind.PkgPath() == outer[0].PkgPath() || strings.HasSuffix(p.kind.Name(), "Mutex") && p.kind.PkgPath() != "sync"
		if p.kind.Kind() == reflect.Struct && isOwn && len(outer) < placesDepthMax && !slices.Contains(outer, p.kind) {
			places = appendPlaces(places, p.path, append(slices.Clone(outer), p.kind))
		}
	}
	return places
}

func withoutPointer(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

// findMemory searches a solution's Raft.
func findMemory(raft reflect.Value) memory {
	m := memory{root: raft}
	if raft.Kind() != reflect.Pointer || raft.Elem().Kind() != reflect.Struct {
		return m
	}
	places := appendPlaces(nil, nil, []reflect.Type{raft.Type().Elem()})
	m.term = onlyPlace(places, func(p place) bool { return isInteger(p.kind) && termName.MatchString(p.name) })
	m.vote = onlyPlace(places, func(p place) bool { return isInteger(p.kind) && voteName.MatchString(p.name) })
	m.match = onlyPlace(places, func(p place) bool { return p.kind.Kind() == reflect.Slice && p.name == "matchindex" })
	isLog := func(p place) bool {
		term, command, _ := entryFields(p.kind)
		return term >= 0 && command >= 0 && !queueName.MatchString(p.name)
	}
	if m.log = onlyPlace(places, isLog); m.log == nil {
		m.log = onlyPlace(places, func(p place) bool { return isLog(p) && logName.MatchString(p.name) })
	}
	for _, p := range places {
		if slices.Equal(p.path, m.log) {
			m.termField, m.commandField, m.indexField = entryFields(p.kind)
		}
		if v := p.path.in(raft); v.IsValid() && guardsLog(p, places, m.log) {
			m.locks = append(m.locks, reflect.NewAt(p.kind, v.Addr().UnsafePointer()).Interface().(lock))
		}
	}
	return m
}

// These match the usual names of fields, in lower case.
var (
	termName  = regexp.MustCompile(`^(current|cur|curr)_?term$`)
	voteName  = regexp.MustCompile(`^voted?_?for$`)
	logName   = regexp.MustCompile(`^(raft)?(logs?|logentries)$`)
	queueName = regexp.MustCompile(`appl|batch|buf|commit|pending|queue`)
)

// onlyPlace returns the path of the place that matches, or nil unless there is exactly one.
func onlyPlace(places []place, matches func(place) bool) fieldPath {
	if at := slices.IndexFunc(places, matches); at >= 0 && !slices.ContainsFunc(places[at+1:], matches) {
		return places[at].path
	}
	return nil
}

// guardsLog reports whether a place is a mutex in a struct that leads to the log, or in a mutex of the solution's own there.
func guardsLog(p place, places []place, log fieldPath) bool {
	if p.kind != reflect.TypeFor[sync.Mutex]() && p.kind != reflect.TypeFor[sync.RWMutex]() {
		return false
	}
	owner := p.path[:len(p.path)-1]
	if slices.ContainsFunc(places, func(o place) bool { return slices.Equal(o.path, owner) && strings.HasSuffix(o.kind.Name(), "Mutex") }) {
		owner = owner[:len(owner)-1]
	}
	return len(owner) < len(log) && slices.Equal(owner, log[:len(owner)])
}

// entryFields returns the indexes of the fields that the elements of a slice have for a term, a command and an
// index. Each is -1 unless there is exactly one.
func entryFields(t reflect.Type) (term, command, index int) {
	if t.Kind() != reflect.Slice || withoutPointer(t.Elem()).Kind() != reflect.Struct {
		return -1, -1, -1
	}
	var fields []place
	for entry, i := withoutPointer(t.Elem()), 0; i < entry.NumField(); i++ {
		if entry.Field(i).Name == "CommandValid" { // This is a queue for the apply channel.
			return -1, -1, -1
		}
		fields = append(fields, place{fieldPath{i}, strings.ToLower(entry.Field(i).Name), entry.Field(i).Type})
	}
	only := func(matches func(place) bool) int { return append(onlyPlace(fields, matches), -1)[0] }
	return only(func(p place) bool { return isInteger(p.kind) && strings.Contains(p.name, "term") }),
		only(func(p place) bool { return p.kind.Kind() == reflect.Interface }),
		only(func(p place) bool {
			return isInteger(p.kind) && (strings.Contains(p.name, "index") || strings.Contains(p.name, "idx"))
		})
}

func isInteger(t reflect.Type) bool { return reflect.Int <= t.Kind() && t.Kind() <= reflect.Uint64 }

// intOf returns the value of an integer, or -1 for anything else.
func intOf(v reflect.Value) int {
	switch {
	case v.CanInt():
		return int(v.Int())
	case v.CanUint():
		return int(v.Uint())
	}
	return -1
}

func isTrue(v reflect.Value) bool { return v.Kind() == reflect.Bool && v.Bool() }

// read returns the integer at a path, or -1 if there is none.
func (m *memory) read(p fieldPath) int {
	if p == nil {
		return -1
	}
	return intOf(p.in(m.root))
}

// matchIndexOf returns the matchIndex of a peer, or -1 if that has not been found.
func (m *memory) matchIndexOf(peer int) int {
	if all := m.match.in(m.root); all.Kind() == reflect.Slice && peer < all.Len() {
		return intOf(all.Index(peer))
	}
	return -1
}

// tryLocked calls f with the solution's locks held. It reports false, and does not call f, if one is taken.
func (m *memory) tryLocked(f func()) bool {
	for _, l := range m.locks {
		if !l.TryLock() {
			return false
		}
		defer l.Unlock()
	}
	f()
	return true
}

// isLocked reports whether the solution holds one of its locks.
func (m *memory) isLocked() bool { return !m.tryLocked(func() {}) }

// entry is an element of the solution's log.
type entry struct {
	term int
	// command is "" if no client has sent it.
	command string
	// index is the entry's own field for that, or -1.
	index int
}

// appendLog appends the elements of the solution's log. The caller holds the solution's locks.
func (m *memory) appendLog(entries []entry) []entry {
	log := m.log.in(m.root)
	for i := 0; log.IsValid() && i < log.Len(); i++ {
		e := entry{index: -1}
		if element := reflect.Indirect(log.Index(i)); element.IsValid() {
			e.term = intOf(element.Field(m.termField))
			if command := element.Field(m.commandField).Elem(); command.Kind() == reflect.String {
				e.command = command.String()
			}
			if m.indexField >= 0 {
				e.index = intOf(element.Field(m.indexField))
			}
		}
		entries = append(entries, e)
	}
	return entries
}
