package server

import (
	"bufio"
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/nodeconfig"
)

// issue writes a key and a certificate for an IP address to the named file, and returns them. The
// certificate is valid for the given number of days. If issuer is nil, it is that of an authority.
func (c *testCluster) issue(file string, issuer *tls.Certificate, ip string, days int, usages ...x509.ExtKeyUsage) *tls.Certificate {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: file}, NotAfter: time.Now().AddDate(0, 0, days), IPAddresses: []net.IP{net.ParseIP(ip)},
		ExtKeyUsage: usages, IsCA: issuer == nil, BasicConstraintsValid: true,
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: private}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, public, issuer.PrivateKey)
	c.must(err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	c.must(err)
	text := slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	c.must(os.WriteFile(filepath.Join(c.dir, file), text, 0o600))
	pair, err := tls.X509KeyPair(text, text)
	c.must(err)
	return &pair
}

func TestWhichPeersFormAQuorum(t *testing.T) {
	const (
		host   = "{name: host, noReverseLookup: true}"
		first  = "{name: host, unified: true, dialPlain: true}"
		second = "{name: host, unified: true}"
	)
	serverOnly := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	for name, test := range map[string]struct {
		// options holds peerTLS of the two servers, or "" for a server without TLS.
		options [2]string
		// secondIP is the address in the second server's certificate, if that is not its own.
		secondIP              string
		usages                []x509.ExtKeyUsage
		isSelfSigned, isReady bool
		authority             string
	}{
		"right hosts":             {options: [2]string{host, host}, isReady: true},
		"no keys":                 {options: [2]string{host, ""}},
		"another server's host":   {options: [2]string{host, "{name: any}"}, secondIP: "127.0.0.1"},
		"names are not checked":   {options: [2]string{"{name: any}", host}, secondIP: "127.0.0.1", isReady: true},
		"another authority":       {options: [2]string{"{name: any}", host}, isSelfSigned: true},
		"no client usage":         {options: [2]string{host, host}, usages: serverOnly},
		"server usage suffices":   {options: [2]string{"{name: host, serverUsageSuffices: true}", host}, usages: serverOnly, isReady: true},
		"trusted with any usage":  {options: [2]string{host, host}, usages: serverOnly, authority: "both", isReady: true},
		"first round of upgrade":  {options: [2]string{first, ""}, isReady: true},
		"second round of upgrade": {options: [2]string{second, first}, isReady: true},
		"third round of upgrade":  {options: [2]string{host, second}, isReady: true},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(c *testCluster) {
				authority := c.issue("ca", nil, "127.0.0.9", 9)
				c.issue("key1", authority, "127.0.0.1", 1, test.usages...)
				if test.isSelfSigned {
					authority = nil
				}
				c.issue("key2", authority, cmp.Or(test.secondIP, "127.0.0.2"), 1, test.usages...)
				var servers []*testServer
				for i, options := range test.options {
					if options != "" {
						options = fmt.Sprintf("tls: {certificate: DIR/key%d, authority: DIR/%s}\npeerTLS: %s", i+1, cmp.Or(test.authority, "ca"), options)
					}
					servers = append(servers, c.add(i+1, "zab", options, 1, 2))
				}
				s := servers[0]
				c.must(os.WriteFile(c.dir+"/both", []byte(s.read(c.dir+"/key1")+s.read(c.dir+"/key2")), 0o600))
				s.start()
				servers[1].start()
				if got := s.call("GET /readyz", ""); strings.HasPrefix(got, "200") != test.isReady {
					c.Errorf("got %s, want ready: %v", got, test.isReady)
				}
			})
		})
	}
}

func TestAuthorityChangesOnlyAsFarAsThePeerAllows(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		authorities := map[string]*tls.Certificate{"A": c.issue("A", nil, "127.0.0.9", 9), "B": c.issue("B", nil, "127.0.0.9", 9)}
		servers := map[int]*testServer{}
		write := func(id int, issuer, trusted string) {
			s, text := servers[id], ""
			for _, name := range trusted {
				text += s.read(c.dir + "/" + string(name))
			}
			c.must(os.WriteFile(fmt.Sprint(c.dir, "/trust", id), []byte(text), 0o600))
			c.issue(fmt.Sprint("key", id), authorities[issuer], s.host, 1)
		}
		for id := 1; id <= 2; id++ {
			servers[id] = c.add(id, "zab", fmt.Sprintf("tls: {certificate: DIR/key%d, authority: DIR/trust%[1]d}\npeerTLS: {name: any}", id), 1, 2)
			write(id, "A", "A")
			servers[id].start()
		}
		for _, step := range []struct {
			id                    int
			issuer, trusted, want string
		}{
			{1, "B", "B", "A"},
			{1, "B", "AB", "A"},
			{1, "A", "AB", "A"},
			{2, "A", "AB", "A"},
			{1, "B", "B", "A"},
			{1, "B", "AB", "B"},
			{2, "B", "B", "B"},
		} {
			write(step.id, step.issuer, step.trusted)
			virtualtime.Sleep(70*time.Second + time.Millisecond) // That includes a second attempt.
			leaf, _ := x509.ParseCertificate(servers[step.id].server.peerIdentity().Stores.Current().Certificate.Certificate[0])
			if leaf.Issuer.CommonName != step.want {
				c.Errorf("%+v: the certificate in use is from %s", step, leaf.Issuer.CommonName)
			}
		}
		c.must(servers[2].stop())
		write(2, "A", "A")
		servers[2].start()
		c.must(servers[1].stop())
		write(1, "B", "B")
		servers[1].start()
		virtualtime.Sleep(5*time.Second + time.Millisecond)
		write(1, "B", "AB") // Now that they distrust each other, neither correction works alone.
		write(2, "A", "AB")
		c.must(servers[2].stop())
		servers[2].start()
		virtualtime.Sleep(time.Minute + 10*time.Second)
		servers[1].want("GET /v1/status", `"connected":[2]`)
		c.must(servers[2].stop())
		stores := servers[1].server.peerIdentity().Stores
		before := stores.Current()
		if write(1, "A", "A"); stores.Current() != before {
			c.Error("files are adopted although no peer has seen them")
		}
	})
}

// getMetrics returns the metrics of the admin port over HTTPS, or "" if the request fails.
func (s *testServer) getMetrics(certificate *tls.Certificate) string {
	return s.getMetricsAt(adminPort, certificate)
}

func (s *testServer) getMetricsAt(port int, certificate *tls.Certificate) string {
	conn := tls.Client(s.connect(port), &tls.Config{
		InsecureSkipVerify: true, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate, nil },
	})
	defer conn.NetConn().Close()
	// After a long chain, this request exceeds the limit for a handshake.
	io.WriteString(conn, "GET /metrics HTTP/1.0\r\nPadding: "+strings.Repeat("a", 4<<10)+"\r\n\r\n")
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return string(text)
}

func TestAdminTLSFollowsTheConfiguration(t *testing.T) {
	// The results are for plain HTTP, and for HTTPS with no, an untrusted and a trusted certificate.
	for options, want := range map[string][4]bool{
		"unified: false":                      {false, true, true, true},
		"needClientAuth: true":                {false, false, false, true},
		"needClientAuth: true, unified: true": {true, false, false, true},
	} {
		withCluster(t, func(c *testCluster) {
			trusted := c.issue("key", c.issue("ca", nil, "127.0.0.9", 9), "127.0.0.1", 1)
			s := c.add(1, "zab", "admin: {tls: {certificate: DIR/key, authority: DIR/ca}, "+options+"}").start()
			got := [4]bool{
				strings.HasPrefix(s.call("GET /metrics", ""), "200"), s.getMetrics(&tls.Certificate{}) != "",
				s.getMetrics(c.issue("other", nil, "127.0.0.1", 1)) != "", s.getMetrics(trusted) != "",
			}
			if got != want {
				c.Errorf("%s: got %v, want %v", options, got, want)
			}
		})
	}
}

func TestMetricsTLSFollowsTheConfiguration(t *testing.T) {
	// The results are for plain HTTP, and for HTTPS with no, an untrusted and a trusted certificate.
	for options, want := range map[string][4]bool{
		"unified: false":   {false, false, false, true},
		"clientAuth: want": {false, true, false, true},
		"clientAuth: none": {false, true, true, true},
		"unified: true":    {true, false, false, true},
	} {
		withCluster(t, func(c *testCluster) {
			trusted := c.issue("key", c.issue("ca", nil, "127.0.0.9", 9), "127.0.0.1", 1)
			s := c.add(1, "zab", "metrics: {tls: {certificate: DIR/key, authority: DIR/ca}, "+options+"}")
			s.edit("listen: {", "listen: {metrics: '127.0.0.1:9', ")
			plain := s.start().connect(9)
			io.WriteString(plain, "GET /metrics HTTP/1.0\r\n\r\n")
			status, _ := bufio.NewReader(plain).ReadString('\n')
			plain.Close()
			got := [4]bool{
				strings.Contains(status, " 200 "), s.getMetricsAt(9, &tls.Certificate{}) != "",
				s.getMetricsAt(9, c.issue("other", nil, "127.0.0.1", 1)) != "", strings.Contains(s.getMetricsAt(9, trusted), `port="metrics"`),
			}
			if got != want {
				c.Errorf("%s: got %v, want %v", options, got, want)
			}
		})
	}
}

func TestPeersDialWithStoresOfTheirOwn(t *testing.T) {
	for _, test := range []struct {
		// The first three name the trust stores and the address in the certificate for dialing.
		accepting, dialing, ip, options string
		isReady                         bool
	}{
		{"clients", "servers", "", "", true},
		{"clients", "servers", "", "serverUsageSuffices: true", true},
		{"servers", "servers", "", "", false},
		{"clients", "clients", "", "", false},
		{"clients", "servers", "127.0.0.9", "", false},
	} {
		withCluster(t, func(c *testCluster) {
			forServers, forClients := c.issue("servers", nil, "127.0.0.9", 9), c.issue("clients", nil, "127.0.0.9", 9)
			var s *testServer
			for id := 1; id <= 2; id++ {
				s = c.add(id, "zab", fmt.Sprintf("tls: {certificate: DIR/accept%d, authority: DIR/%s}\n"+
					"peerTLS: {name: host, noReverseLookup: true, dial: {certificate: DIR/dial%[1]d, authority: DIR/%[3]s}, %s}",
					id, test.accepting, test.dialing, test.options), 1, 2)
				c.issue(fmt.Sprint("accept", id), forServers, s.host, 1, x509.ExtKeyUsageServerAuth)
				c.issue(fmt.Sprint("dial", id), forClients, cmp.Or(test.ip, s.host), 1, x509.ExtKeyUsageClientAuth)
				s.start()
			}
			if got := s.call("GET /readyz", ""); strings.HasPrefix(got, "200") != test.isReady {
				c.Errorf("%+v: got %s", test, got)
			}
			if !test.isReady {
				return
			}
			for _, renewal := range []struct {
				port, file string
				issuer     *tls.Certificate
				isUsed     bool
			}{
				{portDial, "dial2", forServers, false},
				{portDial, "dial2", forClients, true},
				{portPeer, "accept2", forClients, false},
				{portPeer, "accept2", forServers, true},
			} {
				renewed := c.issue(renewal.file, renewal.issuer, s.host, 2)
				if s.server.stores[renewal.port].Current().Expiry.Equal(renewed.Leaf.NotAfter) != renewal.isUsed {
					c.Errorf("%s from %s: want it used: %t", renewal.file, renewal.issuer.Leaf.Subject, renewal.isUsed)
				}
			}
		})
	}
}

// padded returns a trusted certificate, followed by one that nobody needs. That one has the given number of URIs.
func (c *testCluster) padded(trusted *tls.Certificate, uris, nameBytes int) *tls.Certificate {
	template := &x509.Certificate{URIs: slices.Repeat([]*url.URL{{Scheme: "a"}}, uris), DNSNames: []string{strings.Repeat("a", nameBytes)}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, trusted.Leaf.PublicKey, trusted.PrivateKey)
	c.must(err)
	return &tls.Certificate{Certificate: [][]byte{trusted.Certificate[0], der}, PrivateKey: trusted.PrivateKey}
}

func TestChainsThatTakeMuchMemoryAreRejected(t *testing.T) {
	for _, unified := range []string{"false", "true"} {
		withCluster(t, func(c *testCluster) {
			trusted := c.issue("key", c.issue("ca", nil, "127.0.0.9", 9), "127.0.0.1", 1)
			s := c.add(1, "zab", "admin: {tls: {certificate: DIR/key, authority: DIR/ca}, needClientAuth: true, unified: "+unified+"}").start()
			for _, test := range []struct {
				uris, nameBytes int
				isAccepted      bool
			}{{maxURIs, 30 << 10, true}, {maxURIs + 1, 1, false}, {0, 33 << 10, false}} {
				if isAccepted := s.getMetrics(c.padded(trusted, test.uris, test.nameBytes)) != ""; isAccepted != test.isAccepted {
					c.Errorf("unified: %s, %+v: got %t", unified, test, isAccepted)
				}
			}
		})
	}
}

func TestRenewedCertificatesAreUsedAndReported(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		former := c.issue("key", c.issue("ca", nil, "127.0.0.9", 9), "127.0.0.1", 1)
		s := c.add(1, "zab", "admin: {tls: {certificate: DIR/key, authority: DIR/ca}, needClientAuth: true}").start()
		gauge := func(certificate *tls.Certificate) string {
			return fmt.Sprintf(`certificate_expiry_timestamp_seconds{node="1",port="admin"} %v`, float64(certificate.Leaf.NotAfter.Unix()))
		}
		c.wantText(s.getMetrics(former), gauge(former))
		authority := c.issue("ca", nil, "127.0.0.9", 2)
		renewed := c.issue("key", authority, "127.0.0.1", 20)
		c.wantText(s.getMetrics(renewed), gauge(authority))
		if s.getMetrics(former) != "" {
			c.Error("the former authority is still trusted")
		}
	})
}

func TestCheckRefusesACertificateThatOthersWould(t *testing.T) {
	const (
		peers   = "sslQuorum=true\nssl.quorum.keyStore.location=DIR/key\nssl.quorum.trustStore.location=DIR/ca\nserver.2=127.0.0.2:1:2\n"
		named   = peers + "server.1=127.0.0.1:1:2"
		clients = "secureClientPort=4\nssl.clientAuth=none\nssl.keyStore.location=DIR/key"
	)
	serverOnly, clientOnly := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	for _, test := range []struct {
		settings, ip, issuer, want string
		days                       int
		usages                     []x509.ExtKeyUsage
	}{
		{named, "127.0.0.1", "ca", "", 1, nil},
		{named, "127.0.0.1", "ca", "needs both extended key usages", 1, serverOnly},
		{named + "\nssl.quorum.client.keyStore.location=DIR/other", "127.0.0.1", "ca", "in the key store for dialing", 1, serverOnly},
		{named, "127.0.0.1", "ca", "expired", -1, nil},
		{named, "127.0.0.1", "other", "unknown authority", 1, nil},
		{named, "127.0.0.2", "ca", `not for "127.0.0.1"`, 1, nil},
		{named + "\nssl.quorum.hostnameVerification=false", "127.0.0.2", "ca", "", 1, nil},
		{peers + "server.1=0.0.0.0:1:2", "127.0.0.1", "ca", "", 1, nil},
		{clients, "127.0.0.2", "other", "", 1, serverOnly},
		{clients, "127.0.0.1", "ca", "key usage", 1, clientOnly},
		{clients, "127.0.0.1", "ca", "expired", -1, nil},
	} {
		c := &testCluster{T: t, dir: t.TempDir()}
		issuers := map[string]*tls.Certificate{"ca": c.issue("ca", nil, "127.0.0.9", 9), "other": c.issue("other", nil, "127.0.0.9", 9)}
		c.issue("key", issuers[test.issuer], test.ip, test.days, test.usages...)
		c.must(os.WriteFile(c.dir+"/myid", []byte("1"), 0o600))
		config, err := nodeconfig.Parse("file", []byte(strings.ReplaceAll("dataDir=DIR\nclientPort=3\n"+test.settings, "DIR", c.dir)))
		c.must(err)
		if err := Check(io.Discard, c.add(1, "zookeeper", "").protocol, config); test.want != "" {
			c.wantText(err, "keyStore.location: ", "will be refused", test.want)
		} else if err != nil {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestAdminPortKeepsItsCertificateIfTheNewOneIsUnusable(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		authority := c.issue("ca", nil, "127.0.0.9", 9)
		c.issue("key", authority, "127.0.0.1", 1)
		stores := c.add(1, "zab", "admin: {tls: {certificate: DIR/key}}").start().server.stores[portAdmin]
		before := stores.Current()
		if c.issue("key", authority, "127.0.0.1", 5, x509.ExtKeyUsageClientAuth); !stores.Current().Expiry.Equal(before.Expiry) {
			c.Error("a certificate that is only for clients is in use")
		}
	})
}

func TestWrongPasswordIsReportedAtItsLine(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		const emptyJKS = "\xfe\xed\xfe\xed\x00\x00\x00\x02\x00\x00\x00\x00" + "twenty bytes of hash"
		c.must(os.WriteFile(c.dir+"/store", []byte(emptyJKS), 0o600))
		protocol := c.add(1, "zookeeper", "").protocol
		for text, want := range map[string]string{
			"dataDir=DIR\nsecureClientPort=1\nssl.clientAuth=none\nssl.keyStore.location=DIR/store\nssl.keyStore.password=hunter2":                          "file:5:1: ssl.keyStore.password: ",
			"id: 1\ncluster: a\nprotocol: zookeeper\ndata: DIR\nlisten: {clients: ':1'}\nadmin: {tls: {certificate: DIR/store,\n    keyPassword: hunter2}}": "file:7:",
		} {
			config, err := nodeconfig.Parse("file", []byte(strings.ReplaceAll(text, "DIR", c.dir)))
			c.must(err)
			err = Check(io.Discard, protocol, config)
			if c.wantText(err, want, "password is wrong"); strings.Contains(fmt.Sprint(err), "hunter2") {
				c.Errorf("the password is shown: %v", err)
			}
		}
	})
}
