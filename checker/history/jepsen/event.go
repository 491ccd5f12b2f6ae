// Package jepsen writes the events of a history in the EDN that Jepsen and Elle read.
package jepsen

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols/support/maelstrom"
)

// Keyword is a name that is a keyword in EDN, and a string in JSON.
type Keyword string

// Event is one entry of a Jepsen history.
type Event struct {
	// Index is the position of the event in the history, counted from 0.
	Index int `json:"index"`
	// Time is the time of the event in nanoseconds.
	Time int64 `json:"time"`
	// Type is invoke, ok, fail or info.
	Type Keyword `json:"type"`
	// Process is a client's number, or the keyword nemesis.
	Process any `json:"process"`
	// F is the function that is called, such as read or txn.
	F Keyword `json:"f"`
	// Value holds decoded JSON, in which names may have been replaced by keywords.
	Value any `json:"value"`
	// Node is the node that received the request, or "".
	Node string `json:"node,omitempty"`
	// Error is the reason for the type fail or info, or "".
	Error string `json:"error,omitempty"`
}

// FormatEDN returns the event as an EDN map.
func (e *Event) FormatEDN() string {
	var fields []string
	add := func(name string, value any) { fields = append(fields, ":"+name+" "+formatEDN(value)) }
	add("index", e.Index)
	add("time", e.Time)
	add("type", e.Type)
	add("process", e.Process)
	add("f", e.F)
	add("value", e.Value)
	if e.Node != "" {
		add("node", e.Node)
	}
	if e.Error != "" {
		add("error", e.Error)
	}
	return "{" + strings.Join(fields, ", ") + "}"
}

// formatEDN returns the EDN of a keyword or of a JSON value.
func formatEDN(value any) string {
	var items []string
	switch v := value.(type) {
	case nil:
		return "nil"
	case Keyword:
		return ":" + string(v)
	case json.RawMessage:
		if v[0] >= '0' && v[0] <= '9' {
			return string(v) // Most elements of sets are numbers, and decoding each would be slow.
		}
		return formatEDN(DecodeValue(v))
	case []any:
		for _, item := range v {
			items = append(items, formatEDN(item))
		}
		return "[" + strings.Join(items, " ") + "]"
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(v)) {
			items = append(items, formatEDN(name)+" "+formatEDN(v[name]))
		}
		return "{" + strings.Join(items, ", ") + "}"
	}
	return maelstrom.MustMarshal(value) // Numbers, strings and booleans look the same in EDN.
}

// DecodeValue turns JSON into the Value of an event, and keeps numbers exact. Malformed JSON becomes nil.
func DecodeValue(text []byte) (value any) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&value)
	return value
}

// Write numbers the events, which must be in order of time, and writes each on a line.
func Write(w io.Writer, events []Event, format func(*Event) string) error {
	out := bufio.NewWriter(w)
	for i := range events {
		e := &events[i]
		if e.Index = i; i > 0 {
			e.Time = max(e.Time, events[i-1].Time+1) // The times of a Jepsen history increase strictly.
		}
		out.WriteString(format(e) + "\n") // The writer keeps an error for Flush.
	}
	return out.Flush()
}
