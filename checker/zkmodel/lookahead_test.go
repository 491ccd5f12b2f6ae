package zkmodel

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols/zookeeper/tree"
)

func TestLookAhead(t *testing.T) {
	write := tree.Operation{Op: tree.SetData, Path: "/x", Version: -1}
	remove := tree.Operation{Op: tree.Delete, Path: "/x", Version: -1}
	create := tree.Operation{Op: tree.Create, Path: "/x", ACL: tree.OpenACL()}
	child := tree.Operation{Op: tree.Create, Path: "/x/y", ACL: tree.OpenACL()}
	// The guess has the zxid 5. An answered write of /x has the zxid 7, and later is what a client sees at 9.
	for _, c := range []struct {
		name                  string
		guess                 tree.Operation
		later                 tree.Stat
		isPossible, isAwaited bool
	}{
		{"a version is left for it", write, tree.Stat{Czxid: 3, Mzxid: 7, Pzxid: 3, Version: 2}, true, true},
		{"the answered write has the only version", write, tree.Stat{Czxid: 3, Mzxid: 7, Pzxid: 3, Version: 1}, false, false},
		{"the znode is seen again", remove, tree.Stat{Czxid: 3, Mzxid: 7, Pzxid: 3, Version: 1}, false, false},
		{"another znode has its path", remove, tree.Stat{Czxid: 6, Mzxid: 7, Pzxid: 6, Version: 1}, true, false},
		{"a child has come", child, tree.Stat{Czxid: 3, Mzxid: 7, Pzxid: 5, Cversion: 1, NumChildren: 1}, true, true},
		{"no child has come", child, tree.Stat{Czxid: 3, Mzxid: 7, Pzxid: 3}, false, false},
	} {
		s := &script{}
		s.connect(1, false).create("/x", 0, 3).
			send(write, false).answer(7, tree.Result{Op: tree.SetData}).
			send(tree.Operation{Op: tree.Exists, Path: "/x"}, false).answer(9, tree.Result{Op: tree.Exists, Stat: c.later})
		before := &transaction{state: newState(), client: &session{id: 1}, zxid: 3}
		before.execute(&create)
		guess := &transaction{state: before.state, client: before.client, zxid: 5}
		guess.execute(&c.guess)
		if isPossible, isAwaited := newEvidence(s.transcripts).lookAhead(&before.state, guess); isPossible != c.isPossible || isAwaited != c.isAwaited {
			t.Errorf("%s: possible %t, awaited %t; want %t, %t", c.name, isPossible, isAwaited, c.isPossible, c.isAwaited)
		}
	}
}

func TestLookingAheadBlamesNoRightResponse(t *testing.T) {
	s := &script{}
	s.connect(1, false).create("/x", 0, 3).create("/x/y", 0, 0)
	s.connect(2, false).
		send(tree.Operation{Op: tree.GetChildren, Path: "/x"}, false).answer(4, tree.Result{Op: tree.GetChildren, Children: []string{"y"}}).
		send(tree.Operation{Op: tree.Exists, Path: "/x"}, false).answer(9, tree.Result{Op: tree.Exists, Stat: tree.Stat{Czxid: 3, Mzxid: 3, Pzxid: 3}})
	if v := CheckTranscripts(t.Context(), s.transcripts); !strings.Contains(fmt.Sprint(v.Detail), "Zxid=0x9") {
		t.Errorf("the stale metadata is not blamed: %v", v.Detail)
	}
}
