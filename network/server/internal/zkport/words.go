package zkport

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// Version is the ZooKeeper version that this server presents to clients. Tools read the
// number, and the time in this form.
const Version = "3.9.5-quorumlab, built on 02/11/2026 20:18 UTC"

// notServing answers most words while the node serves no requests.
const notServing = "This ZooKeeper instance is not currently serving requests\n"

// inquiry is a port with the status of its node, whose Role is "" if it serves nobody.
type inquiry struct {
	*Port
	zookeeper.Status
}

// words are ZooKeeper's, with its answers.
var words = map[string]func(inquiry) string{
	"ruok": func(inquiry) string { return "imok" },
	"isro": func(q inquiry) string { return cmp.Or(map[string]string{"": "null", "read-only": "ro"}[q.Role], "rw") },
	"srvr": func(q inquiry) string { return versionLine + q.figureLines() },
	"stat": func(q inquiry) string { return versionLine + "Clients:\n" + q.connectionLines(true) + q.figureLines() },
	"mntr": func(q inquiry) string {
		text := fmt.Sprintf("zk_version\t%s\nzk_server_state\t%s\n", Version, q.Role)
		q.monitor(func(name string, value float64) {
			text += "zk_" + name + "\t" + strconv.FormatFloat(value, 'f', -1, 64) + "\n"
		})
		return text
	},
	"cons": func(q inquiry) string { return q.connectionLines(false) },
	"conf": func(q inquiry) string { return q.config.Settings },
	"envi": func(inquiry) string { return "Environment:\n" + environment() },
	"dirs": func(q inquiry) string {
		return fmt.Sprintf("datadir_size: %d\nlogdir_size: %d\n", sizeOf(q.config.Data), sizeOf(cmp.Or(q.config.DataLog, q.config.Data)))
	},
	"crst": func(q inquiry) string { q.resetConnections(); return "Connection stats reset.\n" },
	"srst": func(q inquiry) string { q.stats.reset(); return "Server stats reset.\n" },
	"dump": func(q inquiry) string { return sessionLines(q.lists()) },
	"wchs": func(q inquiry) string {
		l := q.lists()
		return fmt.Sprintf("%d connections watching %d paths\nTotal watches:%d\n", len(l.Watched), len(l.Watchers), q.Watches)
	},
	"wchc": func(q inquiry) string { return groupLines(q.lists().Watched, "%s\n") + "\n" },
	"wchp": func(q inquiry) string { return groupLines(q.lists().Watchers, "%s\n") + "\n" },
	// Nothing is traced, and copies are compared by other means (serve's /digest).
	"gtmk": func(inquiry) string { return "306" }, // ZooKeeper's usual mask
	"stmk": func(inquiry) string { return "0" },
	"hash": func(inquiry) string { return "" },
}

// alwaysAnswered are the words that are answered even while the node serves nobody.
var alwaysAnswered = []string{"ruok", "isro", "envi", "gtmk", "stmk"}

const versionLine = "Zookeeper version: " + Version + "\n"

// environment returns lines of name=value about the process.
func environment() string {
	host, _ := os.Hostname()
	folder, _ := os.Getwd()
	return fmt.Sprintf("zookeeper.version=%s\nhost.name=%s\njava.version=<NA>\ngo.version=%s\nos.name=%s\nos.arch=%s\nuser.dir=%s\n",
		Version, host, runtime.Version(), runtime.GOOS, runtime.GOARCH, folder)
}

// answerWord answers a word, if that is allowed.
func (p *Port) answerWord(c *connection, name string) error {
	answer := p.wordAnswers[name].get(func() []byte { return []byte(p.executeWord(name)) })
	if len(answer) > writeFrom {
		if p.output.isExhausted() {
			return dropFor(reasonOutputLimit, "there is no memory for the answer to "+name)
		}
		body := p.bodies.acquire(answer)
		defer p.bodies.release(body)
		answer = body.bytes
	}
	if _, err := c.conn.Write(answer); err != nil {
		return err
	}
	if secured, ok := c.conn.(*tls.Conn); ok {
		secured.CloseWrite()
	}
	return nil
}

// executeWord returns the answer to a word.
func (p *Port) executeWord(name string) string {
	if !slices.Contains(p.config.Words, name) && !slices.Contains(p.config.Words, "*") {
		return name + " is not executed because it is not in the whitelist.\n"
	}
	if q := p.inquire(); q.Role != "" || slices.Contains(alwaysAnswered, name) {
		return words[name](q)
	}
	return notServing
}

// server is the part of a node that the words report on.
type server interface {
	protocols.Node
	Status() zookeeper.Status
	Dump() zookeeper.Dump
	Voters(zookeeper.ReconfigRequest) []protocols.NodeID
}

// lookWithin is how soon a serving node reports its state.
const lookWithin = 2 * time.Second

// look has the node describe itself, and reports whether it did.
func (p *Port) look(ask func(server)) bool {
	driver := p.driver.Load()
	if driver == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookWithin)
	defer cancel()
	return driver.Inspect(ctx, func(node protocols.Node, _ time.Duration) {
		if server, ok := protocols.As[server](node); ok {
			ask(server)
		}
	})
}

// inquire asks the node for its status.
func (p *Port) inquire() inquiry {
	status := p.statuses.get(func() (status zookeeper.Status) {
		p.look(func(s server) { status = s.Status() })
		return status
	})
	if status.Role == "" {
		return inquiry{Port: p}
	}
	return inquiry{p, status}
}

// lists returns the node's sessions and watches, which the caller must not change.
func (p *Port) lists() zookeeper.Dump {
	return p.listings.get(func() (l zookeeper.Dump) {
		p.look(func(s server) { l = s.Dump() })
		return l
	})
}

func (q inquiry) figureLines() string {
	f := q.stats.now()
	return fmt.Sprintf("Latency min/avg/max: %d/%.1f/%d\nReceived: %d\nSent: %d\nConnections: %d\nOutstanding: %d\nZxid: 0x%x\nMode: %s\nNode count: %d\n",
		f.shortest.Milliseconds(), f.average(), f.longest.Milliseconds(), f.received, f.sent,
		len(q.connections()), q.outstanding(), q.Zxid, q.Role, q.Nodes)
}

// connectionLines returns one line per connection, and an empty one.
func (p *Port) connectionLines(brief bool) string {
	var to strings.Builder
	p.each(func(c *connection) {
		f := &c.figures
		fmt.Fprintf(&to, " /%s[1](queued=%d,recved=%d,sent=%d", c.socket.RemoteAddr(), len(c.under), f.received, f.sent)
		if !brief && c.session != 0 {
			fmt.Fprintf(&to, ",sid=%s,lop=%s,est=%d,to=%d,lcxid=0x%x,lzxid=0x%x,lresp=%d,llat=%d,minlat=%d,avglat=%d,maxlat=%d",
				zookeeper.SessionID(c.session), cmp.Or(operationNames[c.last.op], "NA"), c.since.UnixMilli(), c.timeout, c.last.xid, uint64(f.lastZxid),
				f.lastAnswer.UnixMilli(), f.lastLatency.Milliseconds(), f.shortest.Milliseconds(), int64(f.average()), f.longest.Milliseconds())
		}
		to.WriteString(")\n")
	})
	return to.String() + "\n"
}

// sessionLines lists the sessions, and then those that have ephemeral nodes.
func sessionLines(l zookeeper.Dump) string {
	text := fmt.Appendf(nil, "SessionTracker dump:\nGlobal Sessions(%d):\n", len(l.Timeouts))
	for _, id := range slices.Sorted(maps.Keys(l.Timeouts)) {
		text = fmt.Appendf(text, "%s\t%dms\n", id, l.Timeouts[id])
	}
	return fmt.Sprintf("%sephemeral nodes dump:\nSessions with Ephemerals (%d):\n%s", text, len(l.Ephemerals), groupLines(l.Ephemerals, "%s:\n"))
}

// operationNames are ZooKeeper's abbreviations; other operations are NA.
var operationNames = map[tree.Op]string{
	tree.CreateSession: "SESS", tree.CloseSession: "CLOS", zookeeper.Ping: "PING", tree.Create: "CREA", tree.CreateStat: "CREA",
	tree.Delete: "DELE", tree.Exists: "EXIS", tree.GetData: "GETD", tree.SetData: "SETD", tree.GetACL: "GETA", tree.SetACL: "SETA",
	tree.GetChildren: "GETC", tree.GetChildrenStat: "GETC", tree.Sync: "SYNC", tree.Multi: "MULT", tree.MultiRead: "MULT",
	zookeeper.SetWatches: "SETW", zookeeper.SetWatches2: "SETW",
}

// groupLines lists groups in order, each with a head in some format and with its members.
func groupLines[G cmp.Ordered, M any](groups map[G][]M, head string) string {
	var to strings.Builder
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		fmt.Fprintf(&to, head, name)
		for _, one := range groups[name] {
			fmt.Fprintf(&to, "\t%v\n", one)
		}
	}
	return to.String()
}

// sizeOf returns how many bytes a folder has.
func sizeOf(folder string) (size int64) {
	filepath.WalkDir(folder, func(_ string, entry fs.DirEntry, _ error) error { // files come and go
		if entry == nil || entry.IsDir() {
			return nil
		}
		if info, err := entry.Info(); err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}
