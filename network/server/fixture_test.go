package server

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
)

// The ports of every test server. Node N has the address 127.0.0.N.
const (
	peerPort = iota + 1
	clientPort
	adminPort
	securePort
)

// testCluster runs whole servers on an in-memory network. All its sleeps are in virtual time.
type testCluster struct {
	*testing.T
	dir string
	// listeners maps an address to its *pipeListener.
	listeners sync.Map
	// syncTime is the duration of an fsync of a log.
	syncTime time.Duration
}

// withCluster runs a test, and checks that its servers leave no listener, file, connection or
// goroutine behind.
func withCluster(t *testing.T, test func(*testCluster)) {
	handleSignals(make(chan os.Signal, 1))() // The runtime must start its signal handling outside the bubble.
	listen := listenTCP
	defer func() { listenTCP, dialPeer = listen, nil }()
	synctest.Test(t, func(t *testing.T) {
		c := &testCluster{T: t, dir: t.TempDir()}
		listenTCP, dialPeer = c.listen, c.dial
		t.Cleanup(func() {
			virtualtime.Sleep(time.Second)
			for address := range c.listeners.Range {
				t.Errorf("the listener at %s is still open", address)
			}
			descriptors, _ := filepath.Glob("/proc/self/fd/*")
			for _, descriptor := range descriptors {
				if file, _ := os.Readlink(descriptor); strings.HasPrefix(file, c.dir) {
					t.Errorf("%s is still open", file)
				}
			}
		})
		test(c)
	})
}

func (c *testCluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// wantText checks that the printed form of got contains each of the texts.
func (c *testCluster) wantText(got any, texts ...string) {
	c.Helper()
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(got), text) {
			c.Errorf("got %.2000v, want %s", got, text)
		}
	}
}

type pipeListener struct {
	cluster *testCluster
	address string
	conns   chan net.Conn
	closed  chan struct{}
}

func (c *testCluster) listen(address string) (net.Listener, error) {
	l := &pipeListener{c, address, make(chan net.Conn), make(chan struct{})}
	if _, isTaken := c.listeners.LoadOrStore(address, l); isTaken {
		return nil, syscall.EADDRINUSE
	}
	return l, nil
}

func (l *pipeListener) Addr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(l.address))
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	if l.cluster.listeners.CompareAndDelete(l.address, l) {
		close(l.closed)
	}
	return nil
}

// dial joins two pipes by goroutines, which stand in for the buffers of a socket.
func (c *testCluster) dial(_ context.Context, address string) (net.Conn, error) {
	return c.dialThrough(address, func(server net.Conn) net.Conn { return server })
}

// dialThrough is like dial, but the listener accepts what wrap makes of the server's end.
func (c *testCluster) dialThrough(address string, wrap func(net.Conn) net.Conn) (net.Conn, error) {
	found, _ := c.listeners.Load(address)
	l, ok := found.(*pipeListener)
	if !ok {
		return nil, syscall.ECONNREFUSED
	}
	client, near := net.Pipe()
	far, server := net.Pipe()
	go func() { io.Copy(near, far); near.Close() }()
	go func() {
		select {
		case l.conns <- wrap(server):
			io.Copy(far, near)
		case <-l.closed:
		}
		far.Close()
	}()
	return client, nil
}

// testServer is one server of a testCluster, and also its FaultInjector.
type testServer struct {
	*testCluster
	testDisk
	host, file, data string
	protocol         protocols.Protocol
	login            string
	cancel           context.CancelFunc
	done             chan struct{}
	err              error
	started          time.Time
	// incarnations counts the starts of the node, and recorders those that are not closed.
	incarnations, recorders atomic.Int32
	// server is the state of the latest call of Run.
	server *server
}

// add configures a server without starting it. In settings, DIR stands for a temporary folder.
func (c *testCluster) add(id int, protocol, settings string, peers ...int) *testServer {
	s := &testServer{testCluster: c, host: fmt.Sprint("127.0.0.", id), file: fmt.Sprint(c.dir, "/", id, ".yaml"), data: fmt.Sprint(c.dir, "/", id)}
	var err error
	s.protocol, err = catalog.All().Lookup(protocol)
	c.must(err)
	var entries []string
	for _, peer := range peers {
		if peer != id {
			entries = append(entries, fmt.Sprintf(`%d: "127.0.0.%[1]d:1"`, peer))
		}
	}
	c.must(os.WriteFile(s.file, fmt.Appendf(nil, "id: %d\ncluster: test\nprotocol: %s\ndata: %q\nlisten: {peers: %q, clients: %q, admin: %q}\npeers: {%s}\n%s\n",
		id, protocol, s.data, s.address(peerPort), s.address(clientPort), s.address(adminPort),
		strings.Join(entries, ", "), strings.ReplaceAll(settings, "DIR", c.dir)), 0o600))
	return s
}

func (s *testServer) address(port int) string { return fmt.Sprint(s.host, ":", port) }

func (s *testServer) read(file string) string {
	s.Helper()
	text, err := os.ReadFile(file)
	s.must(err)
	return string(text)
}

// edit replaces text in the configuration file.
func (s *testServer) edit(from, to string) {
	s.must(os.WriteFile(s.file, []byte(strings.ReplaceAll(s.read(s.file), from, to)), 0o600))
}

func (s *testServer) addPeer() { s.edit("peers: {}", `peers: {9: "127.0.0.9:1"}`) }

func (s *testServer) config() *nodeconfig.Config {
	config, err := nodeconfig.Read(s.file)
	s.must(err)
	return config
}

// start runs the server, and gives it the time for an election.
func (s *testServer) start(options ...Option) *testServer {
	s.launch(options...)
	virtualtime.Sleep(5 * time.Second)
	synctest.Wait()
	return s
}

// launch is like start, but does not wait.
func (s *testServer) launch(options ...Option) *testServer {
	ctx, cancel := context.WithCancel(context.Background())
	config, done := s.config(), make(chan struct{})
	s.cancel, s.done, s.started = cancel, done, time.Now()
	options = append([]Option{
		WithLogOutput(s.Output()), WithFaultInjector(s), WithRecorder(s.newRecorder),
		func(running *server) { s.server, running.files = running, s.FS() },
	}, options...)
	go func() {
		defer close(done)
		s.err = Run(ctx, s.protocol, config, options...)
	}()
	s.Cleanup(func() {
		select {
		case <-done: // A server that has failed must clean up without being canceled.
		default:
			s.must(s.stop())
		}
		if open := s.recorders.Load(); open != 0 {
			s.Errorf("%d recorders are still open", open)
		}
	})
	return s
}

// wait returns the result of Run.
func (s *testServer) wait() error {
	s.Helper()
	select {
	case <-s.done:
	case <-time.After(5 * time.Second):
		s.Fatal("the server is still running")
	}
	return s.err
}

func (s *testServer) stop() error {
	s.Helper()
	s.cancel()
	return s.wait()
}

// noLogin, as testServer.login, makes requests anonymous. By default they have the owner's login.
const noLogin = "none"

// ownerLogin returns the login in the data folder, or noLogin.
func (s *testServer) ownerLogin() string {
	header, err := os.ReadFile(filepath.Join(s.data, adminapi.OwnerFileName))
	if words := strings.Fields(string(header)); err == nil && len(words) == 3 {
		return words[2]
	}
	return noLogin
}

// call sends a request such as "GET /readyz", and returns the status and the body, or the error.
func (s *testServer) call(line, body string) string {
	method, path, _ := strings.Cut(line, " ")
	address := s.address(adminPort)
	if path == "/v1/command" {
		address = s.address(clientPort)
	}
	client := http.Client{Timeout: time.Minute, Transport: &http.Transport{
		DisableKeepAlives: true, DialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return s.dial(ctx, address) },
	}}
	request, _ := http.NewRequest(method, "http://"+address+path, strings.NewReader(body))
	if login := cmp.Or(s.login, s.ownerLogin()); login != noLogin {
		request.Header.Set("Authorization", "digest "+login)
	}
	response, err := client.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.Status + " " + string(text)
}

// want checks the response to a request without a body.
func (s *testServer) want(line string, texts ...string) {
	s.Helper()
	s.wantText(s.call(line, ""), texts...)
}

func (s *testServer) put() string {
	return s.call("POST /v1/command", `{"op":"put","key":"a","value":"kept"}`)
}

// connect opens a connection, which the server must close.
func (s *testServer) connect(port int) net.Conn {
	s.Helper()
	conn, err := s.dial(s.Context(), s.address(port))
	s.must(err)
	conn.SetDeadline(time.Now().Add(3 * time.Minute))
	return conn
}

// addressedConn is a pipe that has IP addresses.
type addressedConn struct {
	net.Conn
	local, remote string
}

func (c addressedConn) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.ParseIP(c.local)} }
func (c addressedConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.remote)} }

// connectBetween connects to the clients' port, where the server sees the given IP addresses.
func (s *testServer) connectBetween(clientIP, serverIP string) net.Conn {
	s.Helper()
	conn, err := s.dialThrough(s.address(clientPort), func(server net.Conn) net.Conn { return addressedConn{server, serverIP, clientIP} })
	s.must(err)
	conn.SetDeadline(time.Now().Add(3 * time.Minute))
	return conn
}

func (s *testServer) Clock() time.Duration { return time.Since(s.started) }
func (s *testServer) AfterStep()           {}
func (s *testServer) BeforeSync() error    { return nil }
func (s *testServer) AfterSync()           { virtualtime.Sleep(s.syncTime) }
func (s *testServer) FS() wal.FS           { return &s.testDisk }

// testRecorder checks that it is closed after the node's last event, and before the next start.
type testRecorder struct {
	server              *testServer
	isClosed, hasEvents atomic.Bool
}

func (s *testServer) newRecorder(Incarnation) (Recorder, error) {
	if s.incarnations.Add(1); s.recorders.Add(1) != 1 {
		s.Error("the recorder of the previous incarnation is still open")
	}
	return &testRecorder{server: s}, nil
}

func (r *testRecorder) Observe(time.Time, time.Duration, protocols.Event, protocols.Effects) {
	if r.hasEvents.Store(true); r.isClosed.Load() {
		r.server.Error("a closed recorder got an event")
	}
}

func (r *testRecorder) Close() error {
	select {
	case <-r.server.server.driver.Done():
	default:
		r.server.Error("the recorder is closed while the node runs")
	}
	if !r.hasEvents.Load() {
		r.server.Error("nothing was recorded")
	}
	if !r.isClosed.Swap(true) {
		r.server.recorders.Add(-1)
	}
	return nil
}

// testDisk is the real file system, with a test's function in the place of fsync.
type testDisk struct {
	wal.OS
	sync atomic.Pointer[func(name string) error]
}

func (d *testDisk) onSync(f func(name string) error) { d.sync.Store(&f) }

func (d *testDisk) SyncFolder(name string) error { return testFile{disk: d, name: name}.Sync() }

func (d *testDisk) Create(name string) (wal.File, error) {
	file, err := d.OS.Create(name)
	return testFile{file, d, name}, err
}

func (d *testDisk) Open(name string) (wal.File, error) {
	file, err := d.OS.Open(name)
	return testFile{file, d, name}, err
}

type testFile struct {
	wal.File
	disk *testDisk
	name string
}

func (f testFile) Sync() error {
	if hook := f.disk.sync.Load(); hook != nil {
		return (*hook)(f.name)
	}
	return nil
}
