package clustercmd

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/tui/command/internal/cli"
)

// superLogin is the login of superDigestLine.
const (
	superLogin      = "super:test"
	superDigestLine = "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=\n"
)

// zooServer is a process that runs from a zoo.cfg. Its admin port listens on all addresses.
type zooServer struct {
	t   *testing.T
	dir string
	// clients, peers and admin are addresses on loopback.
	clients, peers, admin string
	process               *exec.Cmd
}

func newZooServer(t *testing.T, id int) *zooServer {
	t.Helper()
	s := &zooServer{t: t, dir: t.TempDir(), clients: unusedAddress(t), peers: unusedAddress(t), admin: unusedAddress(t)}
	s.write("myid", fmt.Sprint(id))
	t.Cleanup(s.kill)
	return s
}

// portsTried counts the ports that unusedAddress has tried, so that it returns none twice.
var portsTried atomic.Int64

// unusedAddress returns an address at which nothing listens. Its port is not among those that the system
// assigns or that a local cluster chooses, because another test could get one of those while the server is down.
func unusedAddress(t *testing.T) string {
	t.Helper()
	const firstPort, ports = 4_500, 3_500
	var err error
	for range ports {
		var listener net.Listener
		port := firstPort + (100*int64(os.Getpid())+portsTried.Add(1))%ports
		if listener, err = net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			defer listener.Close()
			return listener.Addr().String()
		}
	}
	t.Fatal("no port is free:", err)
	return ""
}

func (s *zooServer) write(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s *zooServer) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.dir, name))
	return string(text)
}

// configure writes the zoo.cfg, with further lines, and returns its name.
func (s *zooServer) configure(lines string) string {
	_, clientPort, _ := net.SplitHostPort(s.clients)
	_, adminPort, _ := net.SplitHostPort(s.admin)
	s.write("zoo.cfg", fmt.Sprintf("dataDir=%s\nclientPort=%s\nadmin.serverAddress=0.0.0.0\nadmin.serverPort=%s\n%s", s.dir, clientPort, adminPort, lines))
	return filepath.Join(s.dir, "zoo.cfg")
}

// start starts the process with a new log.
func (s *zooServer) start(lines string, flags ...string) {
	s.t.Helper()
	log, err := os.Create(filepath.Join(s.dir, "stderr"))
	if err != nil {
		s.t.Fatal(err)
	}
	defer log.Close()
	s.process = exec.Command(cli.ProgramName, append([]string{"serve", "--config", s.configure(lines)}, flags...)...)
	s.process.Stderr = log
	if err := s.process.Start(); err != nil {
		s.t.Fatal(err)
	}
}

func (s *zooServer) kill() {
	if s.process != nil {
		s.process.Process.Kill()
		s.process.Wait()
		s.process = nil
	}
}

// request sends "METHOD /path" to the admin port under a foreign host name. The status is 0 without an answer.
func (s *zooServer) request(what, login, body string) (int, string) {
	method, path, _ := strings.Cut(what, " ")
	request, _ := http.NewRequest(method, "http://"+s.admin+path, strings.NewReader(body))
	if request.Host = "zk.example.com"; login != "" {
		request.Header.Set("Authorization", "digest "+login)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

// await waits until the answer to a request contains a text.
func (s *zooServer) await(what, want string) {
	s.t.Helper()
	s.awaitText(what, want, func() string { _, answer := s.request(what, "", ""); return answer })
}

// awaitLog waits until the log contains a text.
func (s *zooServer) awaitLog(want string) {
	s.t.Helper()
	s.awaitText("the log", want, func() string { return s.read("stderr") })
}

// awaitText waits until the result of get, which is described by what, contains a text.
func (s *zooServer) awaitText(what, want string, get func() string) {
	s.t.Helper()
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for deadline := time.Now().Add(30 * time.Second); ; <-ticker.C {
		got := get()
		if strings.Contains(got, want) {
			return
		}
		if time.Now().After(deadline) {
			s.t.Fatalf("%s does not answer %q, but %.200q; the log:\n%s", what, want, got, s.read("stderr"))
		}
	}
}

// runShell runs a command line in the server's folder, as an operator who has logged in.
func (s *zooServer) runShell(line string) (code int, output string) {
	command := exec.Command("sh", "-c", line)
	command.Dir, command.Env = s.dir, append(os.Environ(), adminapi.LoginVariable+"="+superLogin)
	text, err := command.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		code = exit.ExitCode()
	}
	return code, string(text)
}

func TestAdminPortFailsClosed(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start(superDigestLine + "audit.enable=true\nadmin.restore.enabled=false\nenforce.auth.enabled=true\nenforce.auth.schemes=digest\n")
	s.await("GET /readyz", "ok\n")
	// This comes first, because the audit log records only the first 30 refusals of the following requests.
	if code, output := s.runShell(adminapi.LoginVariable + "= quorumlab cluster backup b --servers " + s.admin); code != cli.ExitUsage || !strings.Contains(output, adminapi.LoginVariable) {
		t.Errorf("a backup without a login: code %d, %s", code, output)
	}
	for what, want := range map[string]struct{ anonymous, superuser int }{
		"GET /healthz": {200, 200}, "GET /metrics": {200, 200}, "GET /commands/mntr": {200, 200}, "GET /v1/status": {200, 200},
		"GET /backup": {401, 200}, "GET /backup?local=yes": {401, 200}, "PUT /backup": {401, 403}, "PUT /members": {401, 403}, "PUT /leader": {401, 400},
		"POST /reload": {401, 200}, "POST /mark": {401, 200}, "GET /debug/pprof/heap": {401, 200}, "GET /commands/dump": {401, 200},
		"GET /commands/wchp": {401, 200}, "GET /metrics/../backup": {401, 200}, "GET /unknown": {401, 404},
	} {
		for login, status := range map[string]int{"": want.anonymous, "super:wrong": want.anonymous, "anybody:else": want.anonymous, superLogin: want.superuser} {
			if got, body := s.request(what, login, ""); got != status {
				t.Errorf("%s with the login %q: %d %.200s, want %d", what, login, got, body, status)
			}
		}
	}
	audit := s.read("zookeeper_audit.log")
	for _, want := range []string{
		"audit: ip=127.0.0.1\toperation=backup\tresult=failure", "user=super\tip=127.0.0.1\toperation=backup\tresult=success",
		"user=super\tip=127.0.0.1\toperation=reconfig\tresult=failure",
	} {
		if !strings.Contains(audit, want) {
			t.Errorf("the audit log lacks %q:\n%s", want, audit)
		}
	}
	if all := audit + s.read("stderr"); strings.Contains(all, superLogin) || strings.Contains(all, "super:wrong") {
		t.Error("a password was logged")
	}
	if code, output := s.runShell("quorumlab serve --config zoo.cfg --check"); code != 0 || !strings.Contains(output, "has this node's data") {
		t.Errorf("--check beside the running server: code %d, %s", code, output)
	}
}

func TestCommandsFindTheLoginOfTheirOwnServer(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start("audit.enable=true\nadmin.restore.enabled=false\n")
	s.await("GET /readyz", "ok\n")
	s.await("GET /backup", adminapi.OwnerFileName)
	// Another server names the same folder, and passes on what it gets.
	relay := httptest.NewServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.admin}))
	defer relay.Close()
	_, port, _ := net.SplitHostPort(s.admin)
	s.check("", []shellCase{
		{"quorumlab cluster backup a --servers " + s.admin, 0, ""},
		{"QUORUMLAB_LOGIN=ann:hunter2 quorumlab cluster backup b --servers localhost:" + port, 0, ""},
		{"quorumlab cluster restore a --servers " + s.admin, cli.ExitUsage, "set admin.restore.enabled=true"},
		{"quorumlab cluster backup c --servers " + relay.URL, cli.ExitUsage, "requires a login"},
	})
	if audit := s.read("zookeeper_audit.log"); !strings.Contains(audit, "user=owner\tip=127.0.0.1\toperation=backup\tresult=success") {
		t.Errorf("the audit log:\n%s", audit)
	}
}

func TestDocumentedMetricsExist(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start("admin.serverAddress=127.0.0.1\n")
	_, help := s.runShell("quorumlab help serve")
	names := regexp.MustCompile(`quorumlab_\w+`).FindAllString(help, -1)
	if len(names) == 0 {
		t.Fatal("the help names no metrics")
	}
	s.await("GET /readyz", "ok\n")
	_, metrics := s.request("GET /metrics", "", "")
	for _, name := range names {
		if !strings.Contains(metrics, "\n"+name+"{") {
			t.Errorf("there is no metric %s", name)
		}
	}
}

func TestFlagsAreNotIgnoredBesideYAML(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.write("node.yaml", "id: 1\ncluster: a\nprotocol: zookeeper\ndata: d\nlisten: {clients: ':2181'}\n")
	for flags, want := range map[string]int{
		"-Dzookeeper.enforce.auth.enabled=true": cli.ExitUsage, "-Dzookeeper.sslQuorum=true": cli.ExitUsage,
		"-Xmx1g -Dzookeeper.sslQuorum=false -Dzookeeper.log.dir=/log -Djavax.net.ssl.trustStore=x": 0,
	} {
		if code, output := s.runShell("SERVER_JVMFLAGS='" + flags + "' quorumlab serve --config node.yaml --check"); code != want {
			t.Errorf("%s: code %d, want %d: %s", flags, code, want, output)
		}
	}
}

// The test follows the hint with which a server refuses ZooKeeper's data, and then changes the members.
// Each server reports both events, and only once.
func TestRestoreOfImportedZooKeeperData(t *testing.T) {
	t.Parallel()
	first, second := newZooServer(t, 1), newZooServer(t, 2)
	servers := []*zooServer{first, second}
	lines := fmt.Sprintf("%sreconfigEnabled=true\nserver.1=%s:1\nserver.2=%s:1\n", superDigestLine, first.peers, second.peers)
	linesOf := func(s *zooServer) string { return lines + "dataLogDir=" + filepath.Join(s.dir, "log") + "\n" }
	data, _ := filepath.Abs("../../../../protocols/zookeeper/datadir/testdata/3.9.5")
	for _, s := range servers {
		s.configure(linesOf(s))
		s.runShell(fmt.Sprintf("mkdir -p version-2 log/version-2 && cp %[1]s/snapshot.* version-2 && cp %[1]s/log.* log/version-2", cli.QuoteArgument(data)))
	}
	follow := func(line string) {
		if code, output := first.runShell(line); code != 0 {
			t.Fatalf("%s: code %d, %s", line, code, output)
		}
	}
	follow("quorumlab cluster import . zookeeper.jsonl --logs log")
	for _, s := range servers {
		s.start(linesOf(s) + "quorumlab.awaitRestore=true")
	}
	first.await("GET /readyz", "until a backup has been restored")
	// If one of two servers dies between voting and joining, the elected leader waits for it until
	// initLimit has passed, as in ZooKeeper. So the election must be over before the kill.
	first.await("GET /commands/srvr", "server_state")
	first.kill()
	first.start(linesOf(first)) // Without the setting the server must still keep clients away.
	first.await("GET /commands/srvr", "server_state")
	if code, output := first.runShell("quorumlab kv put a 1 --timeout 300ms --servers " + first.clients); code == 0 {
		t.Errorf("a client can write before the restore: %s", output)
	}
	follow("quorumlab cluster restore zookeeper.jsonl --servers " + first.admin)
	follow("quorumlab kv put a 1 --servers " + second.clients)
	follow("quorumlab cluster members 1 --servers " + second.admin)
	for i, s := range servers {
		s.await("GET /metrics", fmt.Sprintf(`quorumlab_restores_total{node="%d"} 1`, i+1))
		s.await("GET /metrics", fmt.Sprintf(`quorumlab_member_changes_total{node="%d"} 1`, i+1))
		for _, want := range []string{`msg="a restore is complete"`, `msg="the members have changed".* members=\[1\]`, `msg="a peer has connected".* address=127.0.0.1:`} {
			if !regexp.MustCompile(want).MatchString(s.read("stderr")) {
				t.Errorf("the log of server %d lacks %s:\n%s", i+1, want, s.read("stderr"))
			}
		}
	}
	first.kill()
	first.start(linesOf(first))
	first.await("GET /readyz", "ok\n")
	follow("quorumlab kv get a --servers " + first.clients)
	if log := first.read("stderr"); strings.Contains(log, "restore") || strings.Contains(log, "members have changed") {
		t.Errorf("a restart reports old events:\n%s", log)
	}
	first.kill()
	first.configure(lines)
	if code, output := first.runShell("quorumlab serve --config zoo.cfg"); code != cli.ExitUsage || !strings.Contains(output, "the log is not where") {
		t.Errorf("without dataLogDir: code %d, %s", code, output)
	}
}
