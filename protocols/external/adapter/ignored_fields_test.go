package adapter_test

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/external/adapter"
)

// withInterface is a Server whose further types are not all known when it is created.
type withInterface struct {
	*replicatedLog
	metrics any
	pending map[int][]*pair[packet]
}

type (
	counters    struct{ ticks int }
	pair[T any] struct{ first, second T }
)

func (s *withInterface) Start([][]byte) {
	s.metrics, s.pending = &counters{ticks: 1}, map[int][]*pair[packet]{1: {{first: packet{}, second: packet{}}}}
}

func TestIgnoredFieldsAreChecked(t *testing.T) {
	open := func(l *replicatedLog) adapter.Server { return &withInterface{replicatedLog: l} }
	for _, test := range []struct {
		wrap          func(*replicatedLog) adapter.Server
		entries, want string
	}{
		{unchanged, "replicatedLog.lengths", ""},
		{unchanged, "lengths", "the form is Type.field"},
		{unchanged, "Server.replicatedLog.lengths", "the form is Type.field"},
		{unchanged, "replicatedLog.lenghts", `did you mean "lengths"?`},
		{unchanged, "histogram.buckets", "holds no type histogram; there are: replicatedLog"},
		{open, "histogram.buckets", ""},
		{open, "counters.ticks packet.Commit", ""},
		{open, "pair[quorumlab/protocols/external/adapter_test.packet].first", ""},
		{open, "packet.Term", "packet has no field Term; there are: Commit, Entries, Length"},
		{open, "counters.tick", `did you mean "ticks"?`},
		{open, "counter.ticks", `did you mean "counters.ticks"?`},
		{open, "counter.ticks counters.ticks", ""},
		{open, "counter.value", ""},
	} {
		_, err := newLeader(adapter.Protocol(protocols.Protocol{Name: "mine"}, adapter.Library{
			NewServer:     func(env *adapter.Env) adapter.Server { return test.wrap(newReplicatedLog(env)) },
			IgnoredFields: strings.Fields(test.entries),
		}))
		if (err == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: the error is %v, want %q", test.entries, err, test.want)
		}
	}
}
