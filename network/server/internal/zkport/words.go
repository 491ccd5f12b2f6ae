package zkport

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"quorumlab/network/server/internal/metric"
	"quorumlab/network/version"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// reportedVersion is the ZooKeeper version that this server reports, followed by its own release and commit. Tools
// parse the number and the build time, which is ZooKeeper's, and accept only letters, digits, dots and hyphens between them.
var reportedVersion = "3.9.6-quorumlab-" + version.Release + "-" + regexp.MustCompile(`[^A-Za-z0-9.-]`).ReplaceAllString(version.Commit(), "") +
	", built on 02/11/2026 20:18 UTC"

// notServing is the response to most of ZooKeeper's monitoring commands ("four-letter words") while
// the node serves no requests.
const notServing = "This ZooKeeper instance is not currently serving requests\n"

// portStatus holds what ZooKeeper's monitoring commands report: the server's client connections and
// statistics (Port), and a snapshot of the node's status. Status.Role is "" while the node serves
// no requests.
type portStatus struct {
	*Port
	zookeeper.Status
	// hidesConnections is true if the caller may not see the clients.
	hidesConnections bool
	// isIncomplete is set if the node has not answered a further question in time. The report is then false.
	isIncomplete *bool
}

// fourLetterWords maps each of ZooKeeper's four-letter words to the function that produces its
// response.
var fourLetterWords = map[string]func(portStatus) string{
	"ruok": func(portStatus) string { return "imok" },
	"isro": func(q portStatus) string {
		return cmp.Or(map[string]string{"": "null", zookeeper.ReadOnlyRole: "ro"}[q.Role], "rw")
	},
	"srvr": func(q portStatus) string { return versionLine + q.statsLines() },
	"stat": func(q portStatus) string {
		return versionLine + "Clients:\n" + q.connectionLines(true) + q.statsLines()
	},
	"mntr": portStatus.monitorLines,
	"cons": func(q portStatus) string { return q.connectionLines(false) },
	"conf": func(q portStatus) string { return q.config.Settings + q.membershipLines() },
	"envi": func(portStatus) string { return "Environment:\n" + environment() },
	"dirs": func(q portStatus) string {
		return fmt.Sprintf("datadir_size: %d\nlogdir_size: %d\n", metric.FolderSize(q.config.Data), metric.FolderSize(cmp.Or(q.config.DataLog, q.config.Data)))
	},
	"crst": func(q portStatus) string { q.resetConnectionStats(); return "Connection stats reset.\n" },
	"srst": func(q portStatus) string { q.stats.reset(); return "Server stats reset.\n" },
	"dump": func(q portStatus) string { return sessionLines(q.publicDump()) },
	"wchs": func(q portStatus) string {
		return fmt.Sprintf("%d connections watching %d paths\nTotal watches:%d\n", q.Watchers, q.WatchedPaths, q.Watches)
	},
	"wchc": func(q portStatus) string { return groupLines(q.publicDump().Watched, "%s\n") + "\n" },
	"wchp": func(q portStatus) string { return watcherLines(q.publicDump()) },
	// Nothing is traced, and replicas are compared at the admin address (GET /digest).
	"gtmk": func(portStatus) string { return "306" }, // This is ZooKeeper's default trace mask.
	"stmk": func(portStatus) string { return "0" },
	"hash": func(portStatus) string { return "" },
}

// alwaysAnswered lists the four-letter words that are answered even while the node serves no
// requests.
var alwaysAnswered = []string{"ruok", "isro", "envi", "gtmk", "stmk"}

// versionLine is the first line of the responses to ZooKeeper's monitoring commands "srvr" and
// "stat".
var versionLine = "Zookeeper version: " + reportedVersion + "\n"

// environment returns the body of the reply to ZooKeeper's four-letter command "envi": lines of the
// form name=value that give the server's version, host name, operating system and so on.
func environment() string {
	host, _ := os.Hostname()
	folder, _ := os.Getwd()
	return fmt.Sprintf("zookeeper.version=%s\nhost.name=%s\njava.version=<NA>\ngo.version=%s\nos.name=%s\nos.arch=%s\nuser.dir=%s\n",
		reportedVersion, host, runtime.Version(), runtime.GOOS, runtime.GOARCH, folder)
}

// answerWord executes one of ZooKeeper's four-letter monitoring commands, such as "ruok", and
// writes the response to the connection c.
func (p *Port) answerWord(c *connection, name string) error {
	answer, ok := p.wordAnswers[name].GetUnless(c.closed, func() *sharedBody { return p.shareAnswer(p.executeWord(name)) })
	if !ok {
		return errConnectionClosed
	}
	if len(answer.bytes) > flushBytes {
		if p.wordBodies.budget.isExhausted() {
			return newDropError(reasonOutputLimit, "there is no memory for the answer to "+name)
		}
		p.wordBodies.retain(answer)
		defer p.wordBodies.release(answer)
	}
	if _, err := c.conn.Write(answer.bytes); err != nil {
		return err
	}
	if tlsConn, ok := c.conn.(*tls.Conn); ok {
		tlsConn.CloseWrite()
	}
	return nil
}

// shareAnswer returns the response to a four-letter word as a body that nobody has retained for it yet. A
// large one is compared with those that are being written only here, and not by each of the thousands of
// connections that may wait for it.
func (p *Port) shareAnswer(text string) *sharedBody {
	if len(text) <= flushBytes {
		return &sharedBody{bytes: []byte(text)}
	}
	body := p.wordBodies.acquire([]byte(text))
	p.wordBodies.release(body)
	return body
}

// executeWord executes one of ZooKeeper's four-letter monitoring commands, such as "ruok", and
// returns the response. If the command is not allowed, the response is ZooKeeper's usual message to
// that effect.
func (p *Port) executeWord(name string) string {
	if !slices.Contains(p.config.Words, name) && !slices.Contains(p.config.Words, "*") {
		return name + " is not executed because it is not in the whitelist.\n"
	}
	q := p.status()
	if q.Role == "" && !slices.Contains(alwaysAnswered, name) {
		return notServing
	}
	answer := fourLetterWords[name](q)
	if *q.isIncomplete {
		return notServing
	}
	return answer
}

// inspectableServer is a node that can report the state shown by ZooKeeper's four-letter monitoring
// commands, such as "stat".
type inspectableServer interface {
	protocols.Node
	Role() string
	Status() zookeeper.Status
	Dump() zookeeper.Dump
	VotersToConfigure(zookeeper.ReconfigRequest) []protocols.NodeID
}

// inspectTimeout is how long a monitoring request waits for the node's event loop to let it read
// the node's state.
const inspectTimeout = 2 * time.Second

// inspect lets f read the state of the ZooKeeper server without a data race: the server's event
// loop calls f between two events. inspect reports false if that did not happen within a short
// timeout.
func (p *Port) inspect(f func(inspectableServer)) bool {
	driver := p.driver.Load()
	if driver == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), inspectTimeout)
	defer cancel()
	return driver.Inspect(ctx, func(node protocols.Node, _ time.Duration) {
		if server, ok := protocols.As[inspectableServer](node); ok {
			f(server)
		}
	})
}

// pauseFactor is the pause after a paced inspection, as a multiple of the time that it took.
const pauseFactor = 4

// maxPause limits that pause. An inspection during which the process was stopped must not silence ruok for longer.
const maxPause = 2 * time.Second

// inspectPaced is inspect for work that may take long and that a client without any rights can ask for. It
// waits until *next and then advances it, so that such work leaves most of the event loop's time to the
// node. Calls with the same next must not overlap.
func (p *Port) inspectPaced(next *time.Time, f func(inspectableServer)) bool {
	time.Sleep(time.Until(*next))
	return p.inspect(func(s inspectableServer) {
		start := time.Now()
		f(s)
		*next = time.Now().Add(min(pauseFactor*time.Since(start), maxPause))
	})
}

// status collects what ZooKeeper's four-letter monitoring commands, such as "stat", report on: this
// client port and the node's current status.
func (p *Port) status() portStatus {
	status := p.statuses.Get(func() (status zookeeper.Status) {
		p.inspectPaced(&p.nextStatus, func(s inspectableServer) { status = s.Status() })
		return status
	})
	if status.Role == "" {
		status = zookeeper.Status{}
	}
	return portStatus{Port: p, Status: status, isIncomplete: new(false)}
}

// listing holds the node's sessions, ephemeral znodes and watches, and a copy of its znodes from the same moment.
type listing struct {
	zookeeper.Dump
	znodes *tree.Tree
}

// dump returns a listing for monitoring commands. The caller must not change it.
func (s portStatus) dump() listing {
	l := s.listings.Get(func() listing {
		l := listing{znodes: tree.New()}
		s.inspectPaced(&s.nextListing, func(server inspectableServer) {
			l.Dump = server.Dump()
			if replica, ok := protocols.As[protocols.Replica](server); ok {
				l.znodes.Nodes = replica.StateMachine().(*tree.Tree).Nodes.Copy()
			}
		})
		for _, paths := range l.Watched {
			slices.Sort(paths)
		}
		return l
	})
	*s.isIncomplete = l.Timeouts == nil
	return l
}

// publicDump is like dump, but has only the paths that a client without a login could find, as the caller of a word is.
func (s portStatus) publicDump() zookeeper.Dump {
	l := s.dump()
	isPublic := l.znodes.PublicFilter()
	isHidden := func(path string) bool { return len(s.config.RequireAuth) > 0 || !s.config.SkipACL && !isPublic(path) }
	public := func(groups map[zookeeper.SessionID][]string) map[zookeeper.SessionID][]string {
		kept := map[zookeeper.SessionID][]string{}
		for id, paths := range groups {
			if slices.ContainsFunc(paths, isHidden) { // There may be millions.
				paths = slices.DeleteFunc(slices.Clone(paths), isHidden)
			}
			if len(paths) > 0 {
				kept[id] = paths
			}
		}
		return kept
	}
	return zookeeper.Dump{Timeouts: l.Timeouts, Ephemerals: public(l.Ephemerals), Watched: public(l.Watched)}
}

// membershipLines returns the end of the response to the four-letter word conf: the content of
// /zookeeper/config, from which scripts learn the servers. It is "" for a standalone server.
func (s portStatus) membershipLines() (lines string) {
	*s.isIncomplete = !s.inspect(func(server inspectableServer) {
		if replica, ok := protocols.As[protocols.Replica](server); ok && s.Role != "standalone" {
			servers, zxid := replica.StateMachine().(*tree.Tree).Configuration()
			lines = fmt.Sprintf("membership: \n%sversion=%x", servers, zxid)
		}
	})
	return lines
}

// statsLines returns the lines of statistics that the four-letter words srvr and stat share.
func (s portStatus) statsLines() string {
	f := s.stats.snapshot()
	return fmt.Sprintf("Latency min/avg/max: %d/%.1f/%d\nReceived: %d\nSent: %d\nConnections: %d\nOutstanding: %d\nZxid: 0x%x\nMode: %s\nNode count: %d\n",
		f.shortest.Milliseconds(), f.average(), f.longest.Milliseconds(), f.received, f.sent,
		len(s.connections()), s.outstanding(), s.Zxid, s.Role, s.Nodes)
}

// connectionLines returns a line of text for each client connection, followed by an empty line. If
// brief is true, the lines have the short format of ZooKeeper's four-letter word "stat", and
// otherwise that of "cons".
func (p *Port) connectionLines(brief bool) string {
	var to strings.Builder
	p.forEachConnection(func(c *connection) {
		f := &c.stats
		fmt.Fprintf(&to, " /%s[1](queued=%d,recved=%d,sent=%d", c.socket.RemoteAddr(), len(c.pending), f.received, f.sent)
		if !brief && c.session != 0 {
			fmt.Fprintf(&to, ",sid=%s,lop=%s,est=%d,to=%d,lcxid=0x%x,lzxid=0x%x,lresp=%d,llat=%d,minlat=%d,avglat=%d,maxlat=%d",
				zookeeper.SessionID(c.session), cmp.Or(operationNames[c.lastAnswered.op], "NA"), c.acceptedAt.UnixMilli(), c.timeout, c.lastAnswered.xid, uint64(f.lastZxid),
				f.lastAnswer.UnixMilli(), f.lastLatency.Milliseconds(), f.shortest.Milliseconds(), int64(f.average()), f.longest.Milliseconds())
		}
		to.WriteString(")\n")
	})
	return to.String() + "\n"
}

// sessionLines returns the response to the four-letter word dump: all sessions, and then the
// ephemeral znodes of each.
func sessionLines(l zookeeper.Dump) string {
	text := fmt.Appendf(nil, "SessionTracker dump:\nGlobal Sessions(%d):\n", len(l.Timeouts))
	for _, id := range slices.Sorted(maps.Keys(l.Timeouts)) {
		text = fmt.Appendf(text, "%s\t%dms\n", id, l.Timeouts[id])
	}
	return fmt.Sprintf("%sephemeral nodes dump:\nSessions with Ephemerals (%d):\n%s", text, len(l.Ephemerals), groupLines(l.Ephemerals, "%s:\n"))
}

// operationNames maps operations to the abbreviations that ZooKeeper's monitoring command "cons"
// shows. Any other operation is shown as NA.
var operationNames = map[tree.Op]string{
	tree.CreateSession: "SESS", tree.CloseSession: "CLOS", zookeeper.Ping: "PING", tree.Create: "CREA", tree.CreateStat: "CREA",
	tree.Delete: "DELE", tree.Exists: "EXIS", tree.GetData: "GETD", tree.SetData: "SETD", tree.GetACL: "GETA", tree.SetACL: "SETA",
	tree.GetChildren: "GETC", tree.GetChildrenStat: "GETC", tree.Sync: "SYNC", tree.Multi: "MULT", tree.MultiRead: "MULT",
	zookeeper.SetWatches: "SETW", zookeeper.SetWatches2: "SETW",
}

// escapeLine escapes a path so that it cannot pass for anything else in a listing. Watches may be set on
// invalid paths, too.
func escapeLine(text string) string { return escape(text, "") }

// groupLines formats groups in the order of its keys. Each key is printed with the format string
// keyFormat, followed by one indented line for each of its paths.
func groupLines(groups map[zookeeper.SessionID][]string, keyFormat string) string {
	const maxKeyBytes = 20
	_, bytes := measureGroups(groups)
	var to strings.Builder
	to.Grow(bytes + len(groups)*maxKeyBytes)
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		fmt.Fprintf(&to, keyFormat, id)
		for _, path := range groups[id] {
			writeIndented(&to, escapeLine(path))
		}
	}
	return to.String()
}

// watcherLines returns the response to the four-letter word wchp: each watched path, followed by one indented
// line for each session that watches it. The map of Dump.Watchers would take several times the memory.
func watcherLines(l zookeeper.Dump) string {
	type watch struct {
		path string
		// session is an index into names.
		session int
	}
	lines, bytes := measureGroups(l.Watched)
	watches := make([]watch, 0, lines)
	var names []string
	for i, id := range slices.Sorted(maps.Keys(l.Watched)) {
		names = append(names, id.String())
		bytes += len(l.Watched[id]) * (len(names[i]) + 1)
		for _, path := range l.Watched[id] {
			watches = append(watches, watch{path, i})
		}
	}
	slices.SortFunc(watches, func(a, b watch) int { return cmp.Or(strings.Compare(a.path, b.path), a.session-b.session) })
	var to strings.Builder
	to.Grow(bytes + 1)
	for i, w := range watches {
		if i == 0 || w.path != watches[i-1].path {
			to.WriteString(escapeLine(w.path))
			to.WriteByte('\n')
		}
		writeIndented(&to, names[w.session])
	}
	to.WriteByte('\n')
	return to.String()
}

// measureGroups returns the number of paths, and the bytes of their indented lines if none is escaped.
func measureGroups(groups map[zookeeper.SessionID][]string) (lines, bytes int) {
	for _, paths := range groups {
		lines += len(paths)
		for _, path := range paths {
			bytes += len(path) + 2
		}
	}
	return lines, bytes
}

func writeIndented(to *strings.Builder, line string) {
	to.WriteByte('\t')
	to.WriteString(line)
	to.WriteByte('\n')
}
