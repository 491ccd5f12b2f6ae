package protocols

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"quorumlab/protocols/support/hint"
)

// Service describes what clients may ask of a protocol that is not a key-value store, and which answers are
// correct. All fields but MaxLoad are required. Protocol.Types must name the types of the requests and of their results.
type Service struct {
	// Requests holds at least one request of each type. The clients of `check PROTOCOL` send them in turn: the first
	// client begins with the first, the second with the second. A request is a struct that encoding/json can restore.
	Requests []Command
	// Draw returns a random request. number is different for each request of a run, and can make its values unique.
	// below returns a random number from 0 to n-1.
	Draw func(number int, below func(n int) int) Command
	// NewModel returns the state of the model before the first request. Config.Self is 0, and Config.Machine nil.
	NewModel func(Config) Model
	// MaxLoad, if not 0, limits the requests with which a generated run loads the cluster, for a service that is slow to check.
	// The few that test the recovery come in addition.
	MaxLoad int
}

// Model is one state of the sequential specification of a Service. A run is linearizable if the model can give
// the results that the clients got, executing each request at one instant between its invocation and its return.
// A Model is plain data.
type Model interface {
	// Outcomes lists every correct way to execute a request in this state. It must not modify the state.
	Outcomes(request Command) []Outcome
}

// Outcome is one way in which a Model may execute a request.
type Outcome struct {
	// Result is what the node replies.
	Result Result
	// Next is the state of the model afterwards, or nil if the state stays as it is.
	Next Model
}

// ParseRequest returns the request that a JSON object describes, such as {"type": "Lookup", "Key": 5}. Its key
// "type" names the Go type, and the others are that type's fields.
func (s *Service) ParseRequest(text string) (Command, error) {
	var fields map[string]json.RawMessage
	var name string
	if json.Unmarshal([]byte(text), &fields) != nil || json.Unmarshal(fields["type"], &name) != nil {
		return nil, fmt.Errorf(`the request %s is not a JSON object with the key "type"`, text)
	}
	var names []string
	for _, request := range s.Requests {
		names = append(names, TypeName(reflect.TypeOf(request)))
	}
	at := slices.Index(names, name)
	if at < 0 {
		return nil, fmt.Errorf("Service.Requests has no request of the type %q; %s", name, hint.For(name, names))
	}
	delete(fields, "type")
	rest, _ := json.Marshal(fields) // They have just been parsed.
	decoder := json.NewDecoder(bytes.NewReader(rest))
	decoder.DisallowUnknownFields()
	request := reflect.New(reflect.TypeOf(s.Requests[at]))
	if err := decoder.Decode(request.Interface()); err != nil {
		return nil, fmt.Errorf("the request is not a valid %s: %w", name, err)
	}
	return request.Elem().Interface(), nil
}

// FormatRequest is the inverse of ParseRequest. It returns an error if that would not restore the request.
func (s *Service) FormatRequest(request Command) (string, error) {
	fields, err := json.Marshal(request)
	if err != nil || fields[0] != '{' || reflect.TypeOf(request).Kind() != reflect.Struct {
		return "", fmt.Errorf("the request %#v is not a struct that encoding/json can write", request)
	}
	text := fmt.Sprintf(`{"type":%q`, TypeName(reflect.TypeOf(request)))
	if len(fields) > len("{}") {
		text += ","
	}
	text += string(fields[1:])
	restored, err := s.ParseRequest(text)
	if err == nil && !reflect.DeepEqual(restored, request) {
		err = fmt.Errorf("the request %#v is read back from a scenario as %#v; give it only exported fields of concrete types", request, restored)
	}
	return text, err
}
