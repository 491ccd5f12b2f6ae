package zookeeper

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io/fs"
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

// word answers a four-letter word. Status is nil if the node serves nobody.
type word func(p *Port, status *zookeeper.Status, to *bytes.Buffer)

// words are ZooKeeper's, with its answers.
var words = map[string]word{
	"ruok": func(_ *Port, _ *zookeeper.Status, to *bytes.Buffer) { to.WriteString("imok") },
	"isro": func(_ *Port, s *zookeeper.Status, to *bytes.Buffer) {
		switch {
		case s == nil:
			to.WriteString("null")
		case s.Role == "read-only":
			to.WriteString("ro")
		default:
			to.WriteString("rw")
		}
	},
	"srvr": serving((*Port).tellServer),
	"stat": serving(func(p *Port, s *zookeeper.Status, to *bytes.Buffer) {
		p.tellVersion(to)
		to.WriteString("Clients:\n")
		p.tellConnections(to, true)
		to.WriteByte('\n')
		p.tellFigures(s, to)
	}),
	"mntr": serving(func(p *Port, s *zookeeper.Status, to *bytes.Buffer) {
		fmt.Fprintf(to, "zk_version\t%s\nzk_server_state\t%s\n", Version, s.Role)
		p.monitor(func(name string, value float64) {
			fmt.Fprintf(to, "zk_%s\t%s\n", name, strconv.FormatFloat(value, 'f', -1, 64))
		})
	}),
	"cons": serving(func(p *Port, _ *zookeeper.Status, to *bytes.Buffer) {
		p.tellConnections(to, false)
		to.WriteByte('\n')
	}),
	"conf": serving(func(p *Port, _ *zookeeper.Status, to *bytes.Buffer) { to.WriteString(p.config.Settings) }),
	"envi": func(_ *Port, _ *zookeeper.Status, to *bytes.Buffer) {
		to.WriteString("Environment:\n" + environment())
	},
	"dirs": serving(func(p *Port, _ *zookeeper.Status, to *bytes.Buffer) {
		size := sizeOf(p.config.Data)
		fmt.Fprintf(to, "datadir_size: %d\nlogdir_size: %d\n", size, size)
	}),
	"crst": serving(func(p *Port, _ *zookeeper.Status, to *bytes.Buffer) {
		p.resetConnections()
		to.WriteString("Connection stats reset.\n")
	}),
	"srst": serving(func(p *Port, _ *zookeeper.Status, to *bytes.Buffer) {
		p.stats.reset()
		to.WriteString("Server stats reset.\n")
	}),
	"dump": serving(func(p *Port, _ *zookeeper.Status, to *bytes.Buffer) {
		tellSessions(p.sessions(), to)
	}),
	"wchs": serving(func(p *Port, _ *zookeeper.Status, to *bytes.Buffer) {
		connections, paths, watches := p.watched()
		fmt.Fprintf(to, "%d connections watching %d paths\nTotal watches:%d\n", connections, paths, watches)
	}),
	"wchc": serving(func(p *Port, _ *zookeeper.Status, to *bytes.Buffer) {
		tellGroups(p.watches(), to, func(w zookeeper.WatchStatus) (string, string) { return sessionName(w.Session), w.Path })
	}),
	"wchp": serving(func(p *Port, _ *zookeeper.Status, to *bytes.Buffer) {
		tellGroups(p.watches(), to, func(w zookeeper.WatchStatus) (string, string) { return w.Path, sessionName(w.Session) })
	}),
	// Nothing is traced, and copies are compared by other means (serve's /digest).
	"gtmk": func(_ *Port, _ *zookeeper.Status, to *bytes.Buffer) { to.WriteString("306") }, // ZooKeeper's usual mask
	"stmk": func(_ *Port, _ *zookeeper.Status, to *bytes.Buffer) { to.WriteByte('0') },
	"hash": serving(func(*Port, *zookeeper.Status, *bytes.Buffer) {}),
}

// environment returns lines of name=value about the process.
func environment() string {
	host, _ := os.Hostname()
	folder, _ := os.Getwd()
	return fmt.Sprintf("zookeeper.version=%s\nhost.name=%s\njava.version=<NA>\ngo.version=%s\nos.name=%s\nos.arch=%s\nuser.dir=%s\n",
		Version, host, runtime.Version(), runtime.GOOS, runtime.GOARCH, folder)
}

func isWord(first string) bool { return words[first] != nil }

// serving answers a word only while the node serves.
func serving(tell word) word {
	return func(p *Port, status *zookeeper.Status, to *bytes.Buffer) {
		if status == nil {
			to.WriteString(notServing)
			return
		}
		tell(p, status, to)
	}
}

// answerWord answers a word, if that is allowed.
func (p *Port) answerWord(c *connection, name string) {
	var to bytes.Buffer
	if !slices.Contains(p.config.Words, name) && !slices.Contains(p.config.Words, "*") {
		to.WriteString(name + " is not executed because it is not in the whitelist.\n")
	} else {
		words[name](p, p.status(), &to)
	}
	c.conn.Write(to.Bytes()) // who asked may be gone
	if secured, ok := c.conn.(*tls.Conn); ok {
		secured.CloseWrite()
	}
}

// server is the part of a node that the words report on. The lists may be long.
type server interface {
	protocols.Node
	Status() zookeeper.Status
	SessionList() []zookeeper.SessionStatus
	WatchList() []zookeeper.WatchStatus
	Voters(zookeeper.MemberChange) []protocols.NodeID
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
	return driver.Look(ctx, func(node protocols.Node, _ time.Duration) {
		if server, ok := protocols.As[server](node); ok {
			ask(server)
		}
	})
}

// status returns the node's status, nil if it is not serving.
func (p *Port) status() *zookeeper.Status {
	var status zookeeper.Status
	if !p.look(func(s server) { status = s.Status() }) || status.Role == "" {
		return nil
	}
	return &status
}

func (p *Port) sessions() (all []zookeeper.SessionStatus) {
	p.look(func(s server) { all = s.SessionList() })
	return all
}

func (p *Port) watches() (all []zookeeper.WatchStatus) {
	p.look(func(s server) { all = s.WatchList() })
	return all
}

// watched returns how many connections watch how many paths, and the total watches.
func (p *Port) watched() (connections, paths, watches int) {
	sessions, watched, all := map[int64]bool{}, map[string]bool{}, p.watches()
	for _, w := range all {
		sessions[w.Session], watched[w.Path] = true, true
	}
	return len(sessions), len(watched), len(all)
}

func (p *Port) tellVersion(to *bytes.Buffer) { fmt.Fprintf(to, "Zookeeper version: %s\n", Version) }

func (p *Port) tellServer(s *zookeeper.Status, to *bytes.Buffer) {
	p.tellVersion(to)
	p.tellFigures(s, to)
}

func (p *Port) tellFigures(s *zookeeper.Status, to *bytes.Buffer) {
	f := p.stats.now()
	fmt.Fprintf(to, "Latency min/avg/max: %d/%.1f/%d\nReceived: %d\nSent: %d\nConnections: %d\nOutstanding: %d\nZxid: 0x%x\nMode: %s\nNode count: %d\n",
		f.shortest.Milliseconds(), f.average(), f.longest.Milliseconds(), f.received, f.sent,
		len(p.connections()), p.outstanding(), s.Zxid, s.Role, s.Nodes)
}

// tellConnections writes one line per connection.
func (p *Port) tellConnections(to *bytes.Buffer, brief bool) {
	all := p.connections()
	slices.SortFunc(all, func(a, b *connection) int { return a.since.Compare(b.since) })
	for _, c := range all {
		c.mu.Lock()
		f := &c.figures
		fmt.Fprintf(to, " /%s[1](queued=%d,recved=%d,sent=%d", c.socket.RemoteAddr(), len(c.under), f.received, f.sent)
		if !brief && c.session != 0 {
			fmt.Fprintf(to, ",sid=%s,lop=%s,est=%d,to=%d,lcxid=0x%x,lzxid=0x%x,lresp=%d,llat=%d,minlat=%d,avglat=%d,maxlat=%d",
				sessionName(c.session), cmp.Or(operationNames[c.last.op], "NA"), c.since.UnixMilli(), c.timeout, c.last.xid, uint64(f.lastZxid),
				f.lastAnswer.UnixMilli(), f.lastLatency.Milliseconds(), f.shortest.Milliseconds(), int64(f.average()), f.longest.Milliseconds())
		}
		to.WriteString(")\n")
		c.mu.Unlock()
	}
}

// tellSessions lists the sessions, and then those that have ephemeral nodes.
func tellSessions(all []zookeeper.SessionStatus, to *bytes.Buffer) {
	fmt.Fprintf(to, "SessionTracker dump:\nGlobal Sessions(%d):\n", len(all))
	for _, s := range all {
		fmt.Fprintf(to, "%s\t%dms\n", sessionName(s.ID), s.Timeout)
	}
	all = slices.DeleteFunc(all, func(s zookeeper.SessionStatus) bool { return len(s.Ephemerals) == 0 })
	fmt.Fprintf(to, "ephemeral nodes dump:\nSessions with Ephemerals (%d):\n", len(all))
	for _, s := range all {
		fmt.Fprintf(to, "%s:\n\t%s\n", sessionName(s.ID), strings.Join(s.Ephemerals, "\n\t"))
	}
}

// operationNames are ZooKeeper's abbreviations; other operations are NA.
var operationNames = map[tree.Op]string{
	tree.Enter: "SESS", tree.CloseSession: "CLOS", zookeeper.Ping: "PING", tree.Create: "CREA", tree.CreateStat: "CREA",
	tree.Delete: "DELE", tree.Exists: "EXIS", tree.GetData: "GETD", tree.SetData: "SETD", tree.GetACL: "GETA", tree.SetACL: "SETA",
	tree.GetChildren: "GETC", tree.GetChildrenStat: "GETC", tree.Sync: "SYNC", tree.Multi: "MULT", tree.MultiRead: "MULT",
	zookeeper.SetWatches: "SETW", zookeeper.SetWatches2: "SETW",
}

func sessionName(id int64) string { return fmt.Sprintf("0x%x", uint64(id)) }

// tellGroups lists members by group.
func tellGroups[T any](all []T, to *bytes.Buffer, of func(T) (group, member string)) {
	groups := map[string][]string{}
	var names []string
	for _, one := range all {
		group, member := of(one)
		if groups[group] == nil {
			names = append(names, group)
		}
		groups[group] = append(groups[group], member)
	}
	slices.Sort(names)
	for _, name := range names {
		fmt.Fprintln(to, name)
		for _, member := range groups[name] {
			fmt.Fprintf(to, "\t%s\n", member)
		}
	}
	to.WriteByte('\n')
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
