package clustercmd

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"software.sslmate.com/src/go-pkcs12"

	"quorumlab/network/tcp"
	"quorumlab/tui/command/internal/cli"
)

// certifiedName is the name in the certificates of writeCertificates.
var certifiedName = tcp.PeerName(1, "test")

// writeCertificates writes a new authority to NAME-ca.pem, and a certificate from it to NAME.crt. The
// key is in NAME.key, and NAME.pem has both.
func (s *zooServer) writeCertificates(name string) {
	s.t.Helper()
	authority, err := tcp.NewAuthority("test")
	if err != nil {
		s.t.Fatal(err)
	}
	certificate, key, err := authority.Issue(1)
	if err != nil {
		s.t.Fatal(err)
	}
	s.write(name+"-ca.pem", string(authority.PEM()))
	s.write(name+".crt", string(certificate))
	s.write(name+".key", string(key))
	s.write(name+".pem", string(key)+string(certificate))
}

// serveAdminWithTLS puts HTTPS, which requires a client certificate, in front of the admin port.
func (s *zooServer) serveAdminWithTLS(version uint16) (address string) {
	s.t.Helper()
	certificate, err := tls.X509KeyPair([]byte(s.read("good.crt")), []byte(s.read("good.key")))
	if err != nil {
		s.t.Fatal(err)
	}
	front := httptest.NewUnstartedServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.admin}))
	front.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool(), MaxVersion: version}
	front.TLS.ClientCAs.AppendCertsFromPEM([]byte(s.read("good-ca.pem")))
	front.Config.ErrorLog = log.New(io.Discard, "", 0)
	front.StartTLS()
	s.t.Cleanup(front.Close)
	return front.Listener.Addr().String()
}

// startSecuredServer starts a server that also has a port for TLS with client certificates. It returns
// the address of that port, and the lines with which to start the server again.
func startSecuredServer(t *testing.T, moreLines string) (s *zooServer, secure, lines string) {
	s = newZooServer(t, 1)
	s.writeCertificates("good")
	s.writeCertificates("other")
	secure = s.peers // A standalone server does not use this address.
	_, port, _ := net.SplitHostPort(secure)
	lines = fmt.Sprintf("%s%ssecureClientPort=%s\nssl.keyStore.location=%s\nssl.trustStore.location=%s\n",
		superDigestLine, moreLines, port, filepath.Join(s.dir, "good.pem"), filepath.Join(s.dir, "good-ca.pem"))
	s.start(lines)
	s.await("GET /readyz", "ok\n")
	return s, secure, lines
}

// A shellCase is a command line with its exit code and a part of its output.
type shellCase struct {
	line string
	code int
	want string
}

// check runs the cases in order, with the given assignments in the environment and without a login.
func (s *zooServer) check(environment string, cases []shellCase) {
	s.t.Helper()
	for _, c := range cases {
		code, output := s.runShell("export QUORUMLAB_LOGIN= " + environment + "; " + c.line)
		if code != c.code || !strings.Contains(output, c.want) || strings.Contains(output, "hunter2") {
			s.t.Errorf("%s: code %d, want %d and %q without a password:\n%s", c.line, code, c.code, c.want, output)
		}
	}
}

// tlsVariables holds assignments with which a client reaches the ports of a secured server.
var tlsVariables = "QUORUMLAB_CACERT=good-ca.pem QUORUMLAB_CERT=good.crt QUORUMLAB_KEY=good.key QUORUMLAB_TLS_SERVER_NAME=" + certifiedName

func TestDiagnose(t *testing.T) {
	t.Parallel()
	s, secure, _ := startSecuredServer(t, "")
	trusting := "--cacert " + s.dir + "/good-ca.pem --tls-server-name " + certifiedName
	good, other := trusting+" --cert "+s.dir+"/good.pem", trusting+" --cert "+s.dir+"/other.pem"
	type testCase struct {
		command, address, flags, want string
	}
	const clientPort, adminPort = "kv get a", "cluster status"
	serving := map[string]string{clientPort: "has no value", adminPort: "members: 1"}
	cases := []testCase{
		{clientPort, s.clients, "", serving[clientPort]},
		{clientPort, s.clients, good, "does not use TLS"},
		{clientPort, s.admin, "", "speaks HTTP"},
		{clientPort, "127.0.0.1:1", "", "connection refused"},
		{clientPort, "no..such.host:2181", "", "unknown host"},
		{adminPort, s.admin, "", serving[adminPort]},
		{adminPort, s.admin, good, "does not use TLS"},
		{adminPort, s.clients, "", "does not speak HTTP"},
	}
	for address, command := range map[string]string{secure: clientPort, s.serveAdminWithTLS(tls.VersionTLS12): adminPort, s.serveAdminWithTLS(tls.VersionTLS13): adminPort} {
		cases = append(cases, []testCase{
			{command, address, good, serving[command]},
			{command, address, "", "requires TLS"},
			{command, address, good + " --cacert " + s.dir + "/other-ca.pem", "signed by an unknown authority"},
			{command, address, good + " --tls-server-name elsewhere", "is for another name"},
			{command, address, trusting, "requires a client certificate"},
			{command, address, other, "rejected the client certificate"},
		}...)
	}
	var commands sync.WaitGroup
	for _, c := range cases {
		commands.Go(func() {
			line := "QUORUMLAB_LOGIN= quorumlab " + c.command + " --servers " + c.address + " " + c.flags
			if _, output := s.runShell(line); !strings.Contains(output, c.want) {
				t.Errorf("%s: want %q:\n%s", line, c.want, output)
			}
		})
	}
	commands.Wait()
}

func TestClientsWithTLSAndLogin(t *testing.T) {
	t.Parallel()
	s, secure, _ := startSecuredServer(t, "")
	const ann = "QUORUMLAB_LOGIN=ann:hunter2 quorumlab "
	s.check(tlsVariables+" QUORUMLAB_SERVERS="+secure, []shellCase{
		{ann + "kv put a 42 --servers " + secure + "/shop/eu", 0, ""},
		{ann + "kv get shop/eu/a", 0, "42"},
		{ann + "kv txn 'check a 1' --servers " + secure + "/shop/eu", cli.ExitViolated, `: /a = "42"`},
		{"quorumlab kv get shop/eu/a", cli.ExitUsage, "forbids this without a login"},
		{"quorumlab kv get shop/eu/a --login ann:hunter22", cli.ExitUsage, "forbids this for the user ann"},
		{ann + "kv put public 7 --acl auth::cdrwa,world:anyone:r && quorumlab kv get public --cert= --key= --cacert= --tls-server-name= --servers " + s.clients, 0, "7"},
		{ann + "recipe lock --name jobs --servers " + secure + "/shop -- quorumlab kv delete shop/jobs", cli.ExitUsage, "other keys below"},
		{"quorumlab recipe lock --login bob:hunter2 --name shop/jobs -- true", cli.ExitUsage, "forbids this for the user bob"},
		{"quorumlab recipe elect --name shop/new/boss -- true", cli.ExitUsage, "forbids this without a login"},
		{"quorumlab recipe lock --name b --acl nobody:x:r -- true", cli.ExitUsage, "rejected the ACL"},
		{"quorumlab recipe lock --name b --cert other.crt --key other.key -- true", cli.ExitUsage, "rejected the client certificate"},
		{"quorumlab kv get a --servers 127.0.0.1:1", cli.ExitInconclusive, "connection refused"},
		{"quorumlab kv get public --servers 127.0.0.1:1," + s.clients + "," + secure, 0, "7"},
	})
}

func TestClientsWithJavaStores(t *testing.T) {
	t.Parallel()
	s, secure, _ := startSecuredServer(t, "")
	pair, err := tls.X509KeyPair([]byte(s.read("good.crt")), []byte(s.read("good.key")))
	if err != nil {
		t.Fatal(err)
	}
	store, err := pkcs12.Modern2023.Encode(pair.PrivateKey, pair.Leaf, nil, "hunter2")
	if err != nil {
		t.Fatal(err)
	}
	s.write("good.p12", string(store)) // As a trust store it trusts its own certificate, which is also the server's.
	const put = " quorumlab kv put a 1 --cacert good.p12 --cert good.p12"
	s.check("QUORUMLAB_TLS_SERVER_NAME="+certifiedName+" QUORUMLAB_SERVERS="+secure, []shellCase{
		{"QUORUMLAB_CACERT_PASSWORD=hunter2 QUORUMLAB_CERT_PASSWORD=hunter2" + put, 0, ""},
		{"QUORUMLAB_CACERT_PASSWORD=hunter2 QUORUMLAB_CERT_PASSWORD=hunter22" + put, cli.ExitUsage, "QUORUMLAB_CERT_PASSWORD"},
		{put, cli.ExitUsage, "QUORUMLAB_CACERT_PASSWORD"},
	})
}

func TestLoginHoldsAfterReconnect(t *testing.T) {
	t.Parallel()
	s, _, lines := startSecuredServer(t, "enforce.auth.enabled=true\nenforce.auth.schemes=digest\n")
	environment := "QUORUMLAB_SERVERS=" + s.clients + "/shop"
	s.check(environment, []shellCase{
		{"quorumlab kv get a", cli.ExitUsage, "requires a login"},
		{"quorumlab recipe lock --name b -- true", cli.ExitUsage, "requires a login"},
		{"quorumlab kv put a 1 --login ann:hunter2", 0, ""},
	})
	watch := exec.CommandContext(t.Context(), cli.ProgramName, "kv", "watch", "a", "--count", "2")
	watch.Env = append(os.Environ(), environment, "QUORUMLAB_LOGIN=ann:hunter2")
	out, err := watch.StdoutPipe()
	if err != nil || watch.Start() != nil {
		t.Fatal("kv watch cannot be started: ", err)
	}
	defer watch.Wait()
	changes := bufio.NewScanner(out)
	changes.Scan()
	s.kill()
	s.start(lines)
	s.check(environment, []shellCase{{"quorumlab kv put a 2 --login ann:hunter2 --timeout 30s", 0, ""}})
	if changes.Scan(); changes.Text() != `/a = "2", version 1` {
		t.Errorf("after the restart the watch prints %q", changes.Text())
	}
}

func TestClusterCommandsOverHTTPS(t *testing.T) {
	t.Parallel()
	s, _, _ := startSecuredServer(t, "")
	empty := newZooServer(t, 1)
	empty.start(superDigestLine)
	empty.await("GET /readyz", "ok\n")
	https := s.serveAdminWithTLS(tls.VersionTLS13)
	const super = "QUORUMLAB_LOGIN=" + superLogin + " quorumlab "
	s.check(tlsVariables+" QUORUMLAB_ADMIN_SERVERS=127.0.0.1:1,"+https, []shellCase{
		{"quorumlab cluster status", 0, "n?  https://127.0.0.1:1  connection refused\nn1  https://" + https},
		{"quorumlab cluster status --cert other.pem --key=", cli.ExitUsage, "rejected the client certificate"},
		{"quorumlab cluster members", 0, "1\n"},
		{"quorumlab cluster backup b", cli.ExitUsage, "requires a login"},
		{"quorumlab cluster members 1 --login super:hunter2", cli.ExitUsage, "rejected the login of super"},
		{super + "cluster members 1", cli.ExitUsage, "permission denied"},
		{super + "cluster compare --servers " + https, 0, "n1  revision"},
		{super + "cluster backup - | quorumlab data verify -", 0, "intact"},
		{super + "cluster restore -", cli.ExitUsage, "the input is empty"},
		{super + "cluster backup b", 0, "znodes at zxid"},
		{super + "cluster restore b --servers http://" + empty.admin, 0, "the cluster has all"},
	})
}

func TestMissingQuorumIsReported(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.start("initLimit=10\nsyncLimit=5\ntickTime=200\nserver.1=" + s.peers + ":1\nserver.2=127.0.0.1:2:3\nserver.3=127.0.0.1:4:5\n")
	s.await("GET /healthz", "starting")
	s.check("", []shellCase{
		{"quorumlab kv get a --timeout 300ms --servers 127.0.0.1:1," + s.clients, cli.ExitInconclusive, s.clients + ": the server runs, but has no quorum"},
		{"quorumlab cluster status --servers " + s.admin, cli.ExitInconclusive, "none leads"},
	})
}

func TestConnectionFlagsAreValidated(t *testing.T) {
	t.Parallel()
	s := newZooServer(t, 1)
	s.writeCertificates("good")
	var cases []shellCase
	for line, want := range map[string]string{
		"kv get a --servers a:1 --dir b":              "either --servers or --dir",
		"kv get a --servers=":                         "--servers is empty",
		"kv get a --servers a:1/x,b:1/x":              "not a chroot path",
		"kv get a --servers https://a:1":              "do not speak HTTP",
		"kv get a --login hunter2":                    "NAME:PASSWORD",
		"kv get a --acl digest:ann:hunter2":           "cdrwa",
		"kv get a --key good.key":                     "no client certificate",
		"kv get a --cert good.crt":                    "cannot be used",
		"kv get a --cacert good.key":                  "has no certificate",
		"kv get a --dir b --cacert good-ca.pem":       "has no effect",
		"cluster status":                              "only QUORUMLAB_SERVERS is set",
		"cluster status --servers ann:hunter2@a:1":    "must not contain a login",
		"cluster crash 1 --servers a:1 --cacert none": "takes no --servers",
		"cluster down":                                "not with the servers in QUORUMLAB_SERVERS",
	} {
		cases = append(cases, shellCase{"quorumlab " + line, cli.ExitUsage, want})
	}
	s.check("QUORUMLAB_SERVERS=a:1", cases)
}
