package zkport_test

import (
	"io"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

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
		{tree.Operation{Op: tree.SetData, Path: "/no\nINFO result=success"}, []string{"ERROR operation=setData\tznode=/no%0AINFO result%3Dsuccess\tresult=failure"}},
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

// Each change is logged once, whether its answer was being written, was queued or had not come.
func TestAuditOfDisconnectedClient(t *testing.T) {
	var audit journal
	runInVirtualTime(t, zkport.Config{Audit: &audit}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		c.send(call(1, tree.Delete))
		wantEqual(t, "successes before the client reads", audit.count("znode=/a\tresult=success"), 1)
		c.send(call(2, tree.Delete), call(3, tree.SetData), list(4), call(5, tree.SetData))
		c.conn.Close()
		s.wantIdle(0)
		wantEqual(t, "successes", audit.count("delete\tznode=/a\tresult=success"), 2)
		wantEqual(t, "unknown outcomes", audit.count("setData\tznode=/a\tresult=invoked"), 2)
	})
}

func TestAuditCoversEveryKindOfChange(t *testing.T) {
	var audit journal
	runInVirtualTime(t, zkport.Config{Audit: &audit}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		c.ask(authentication("digest", "ann:one"))
		c.ask(authentication("digest", "ann:two"))
		acl := []tree.ACL{{Permissions: tree.Read | tree.Admin, Identity: tree.Identity{Scheme: "ip", ID: "::1"}}}
		for _, op := range []tree.Op{tree.CreateStat, tree.CreateContainer, tree.CreateTTL, tree.Reconfigure, tree.SetACL} {
			c.ask(tree.Operation{Op: op, Path: "/a", ACL: acl})
		}
		s.port.AuditAdmin("bob", "::2", "backup", "failure")
		for text, want := range map[string]int{"user=ann\t": 5, "acl=ip:::1:ra\t": 1, "user=bob\tip=::2\toperation=backup\tresult=failure": 1} {
			wantEqual(t, text, audit.count(text), want)
		}
	})
}

func TestAuditErrorIsLogged(t *testing.T) {
	var log journal
	_, broken := io.Pipe()
	broken.Close()
	runInVirtualTime(t, zkport.Config{Audit: broken, Log: slog.New(slog.NewTextHandler(&log, nil))}, func(t *testing.T, s *fixture) {
		s.unbuffered(time.Hour).ask(tree.Operation{Op: tree.Delete, Path: "/a"})
		wantEqual(t, "errors for the start and the change", log.count("level=ERROR"), 2)
	})
}
