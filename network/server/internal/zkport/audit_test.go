package zkport_test

import (
	"regexp"
	"strings"
	"sync"
	"testing"

	"quorumlab/network/server/internal/zkport"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// journal keeps what is written to it.
type journal struct {
	mu   sync.Mutex
	text strings.Builder
}

func (j *journal) Write(b []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(b)
}

func (j *journal) lines() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return strings.Split(strings.TrimSpace(j.text.String()), "\n")
}

// TestAudit: before a client is answered the audit log tells what it changed, as that of ZooKeeper
// 3.9.5 does.
func TestAudit(t *testing.T) {
	var kept journal
	s := newService(t, zkport.Config{Words: []string{"*"}, Audit: &kept})
	s.awaitService()
	ann, _ := s.connect(service.ConnectRequest{Timeout: 5000})
	ann.ask(tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "digest", ID: "ann:secret"}}})
	for _, c := range []struct {
		o     tree.Operation
		wants []string
	}{
		{tree.Operation{Op: tree.Create, Path: "/s", ACL: tree.OpenACL(), Flags: tree.EphemeralSequential}, []string{"INFO operation=create\tznode=/s0000000000\tznode_type=ephemeral_sequential\tresult=success"}},
		{tree.Operation{Op: tree.SetData, Path: "/no\nINFO result=success"}, []string{"ERROR operation=setData\tznode=/no?INFO result=success\tresult=failure"}},
		{tree.Operation{Op: tree.SetACL, Path: "/", Version: -1, ACL: tree.OpenACL()}, []string{"INFO operation=setAcl\tznode=/\tacl=world:anyone:cdrwa\tresult=success"}},
		{tree.Operation{Op: tree.GetData, Path: "/"}, nil},
		{
			tree.Operation{Op: tree.Multi, Parts: []tree.Operation{{Op: tree.Create, Path: "/m", ACL: tree.OpenACL()}, {Op: tree.Check, Path: "/m"}, {Op: tree.Delete, Path: "/m"}}},
			[]string{"INFO operation=create\tznode=/m\tznode_type=persistent\tresult=success", "INFO operation=delete\tznode=/m\tresult=success"},
		},
		{tree.Operation{Op: tree.Multi, Parts: []tree.Operation{{Op: tree.Delete, Path: "/m"}}}, []string{"ERROR operation=multiOperation\tresult=failure"}},
	} {
		before := len(kept.lines())
		ann.ask(c.o)
		got := kept.lines()[before:]
		who := regexp.MustCompile(`^\S+ \S+ (INFO|ERROR) audit: session=0x1\tuser=127.0.0.1,ann\tip=127.0.0.1\t`)
		for i := range got {
			got[i] = who.ReplaceAllString(got[i], "$1 ")
		}
		if strings.Join(got, "\n") != strings.Join(c.wants, "\n") {
			t.Errorf("operation %d is logged as\n%q, want\n%q", c.o.Op, got, c.wants)
		}
	}
}
