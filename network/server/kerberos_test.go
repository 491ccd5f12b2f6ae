package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// kerberosSettings is the part of the section zookeeper that names the files of writeKerberosFiles.
const kerberosSettings = "sasl: {jaas: DIR/jaas, kerberos: {realm: R, kdc: unused}}"

// writeKerberosFiles writes a JAAS file and the keytab that it names, and returns the keys.
func (c *testCluster) writeKerberosFiles() *keytab.Keytab {
	keys := keytab.New()
	c.must(keys.AddEntry("zookeeper/localhost", "R", "secret", time.Now(), 1, etypeID.AES128_CTS_HMAC_SHA1_96))
	content, err := keys.Marshal()
	jaas := fmt.Appendf(nil, `Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true
		keyTab="%s/keytab" principal="zookeeper/localhost@R"; };`, c.dir)
	c.must(errors.Join(err, os.WriteFile(c.dir+"/keytab", content, 0o600), os.WriteFile(c.dir+"/jaas", jaas, 0o600)))
	return keys
}

// kerberosCluster starts three servers with one principal that need no TLS, and returns them with its keys.
func (c *testCluster) kerberosCluster(settings string) (servers []*testServer, keys *keytab.Keytab) {
	keys = c.writeKerberosFiles()
	settings = "zookeeper: {" + kerberosSettings + ", allowPlaintextKerberos: true" + settings + "}\nparameters: {snapCount: 4, commitLogCount: 1}"
	for id := 1; id <= 3; id++ {
		servers = append(servers, c.add(id, "zookeeper", settings, 1, 2, 3).start())
	}
	c.awaitService(servers)
	return servers, keys
}

// awaitService returns when all servers serve clients.
func (c *testCluster) awaitService(servers []*testServer) {
	for _, s := range servers {
		s.wantSession(true).Close()
	}
	virtualtime.Sleep(time.Millisecond)
}

// oneSidedLogin returns the two tokens that ZooKeeper's Java client sends.
func (c *testCluster) oneSidedLogin(keys *keytab.Keytab) []string { return c.skewedLogin(keys, 0) }

// skewedLogin is oneSidedLogin for a client whose clock is ahead by the given time.
func (c *testCluster) skewedLogin(keys *keytab.Keytab, ahead time.Duration) []string {
	now := time.Now().UTC()
	client, service := types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, "ann"), types.NewPrincipalName(nametype.KRB_NT_PRINCIPAL, "zookeeper/localhost")
	ticket, key, err := messages.NewTicket(client, "R", service, "R", types.NewKrbFlags(), keys, etypeID.AES128_CTS_HMAC_SHA1_96, 1, now, now, now.Add(time.Hour), now)
	c.must(err)
	authenticator, err := types.NewAuthenticator("R", client)
	c.must(err)
	authenticator.CTime = authenticator.CTime.Add(ahead)
	c.must(authenticator.GenerateSeqNumberAndSubKey(key.KeyType, len(key.KeyValue)))
	request, err := messages.NewAPReq(ticket, key, authenticator)
	c.must(err)
	first, err := request.Marshal()
	c.must(err)
	const requestPrefix = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01\x00" // RFC 4121, section 4.1
	consent := gssapi.WrapToken{EC: 12, SndSeqNum: uint64(authenticator.SeqNumber), Payload: []byte{1, 0, 0, 0}}
	c.must(consent.SetCheckSum(authenticator.SubKey, keyusage.GSSAPI_INITIATOR_SEAL))
	last, err := consent.Marshal()
	c.must(err)
	return []string{string(asn1tools.AddASNAppTag(append([]byte(requestPrefix), first...), 0)), string(last)}
}

// These are the outcomes of a login. A failure stops the Java client for good. After a disconnection it tries again.
const (
	loggedIn     = "logged in"
	loginFailed  = "failed"
	disconnected = "disconnected"
)

// sendLogin opens a session. It returns a function that sends the tokens, and returns the outcome.
func (s *testServer) sendLogin(tokens []string) func() string {
	conn := s.wantSession(true)
	return func() string { return s.logIn(conn, tokens) }
}

// logIn sends the tokens on a connection that has a session, closes it, and returns the outcome.
func (s *testServer) logIn(conn net.Conn, tokens []string) string {
	defer conn.Close()
	for _, token := range tokens {
		conn.Write(jute.AppendRequest(nil, &zookeeper.Request{Xid: 1, Operation: tree.Operation{Op: jute.SASL, Data: token}}))
		response, err := jute.DecodeResponse(readPacket(conn), jute.SASL)
		if err != nil {
			return disconnected
		} else if response.Result.Code != tree.OK {
			return loginFailed
		}
	}
	s.wantText(s.execute(conn, tree.Operation{Op: tree.WhoAmI}).Identities, "ann@R")
	return loggedIn
}

func TestKerberosFromAnotherMachineNeedsTLS(t *testing.T) {
	for _, setting := range []string{"", ", allowPlaintextKerberos: false", ", allowPlaintextKerberos: true"} {
		withCluster(t, func(c *testCluster) {
			keys := c.writeKerberosFiles()
			s := c.add(1, "zookeeper", "zookeeper: {"+kerberosSettings+", "+c.writeTLSFiles(1)+", unified: true, clientAuth: none"+setting+"}").start()
			c.awaitService([]*testServer{s})
			for _, test := range []struct {
				client, server string
				usesTLS        bool
				isSafe         bool
			}{
				{client: "192.0.2.2", server: "192.0.2.1"},
				{client: "2001:db8::2", server: "2001:db8::1"},
				{client: "192.0.2.2", server: "127.0.0.1"},
				{client: "192.0.2.2", server: "192.0.2.1", usesTLS: true, isSafe: true},
				{client: "192.0.2.1", server: "192.0.2.1", isSafe: true},
				{client: "127.0.0.1", server: "127.0.1.1", isSafe: true},
				{client: "::1", server: "::1", isSafe: true},
			} {
				conn := s.connectBetween(test.client, test.server)
				if test.usesTLS {
					conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
				}
				if !openSession(conn) {
					c.Fatalf("%+v gets no session", test)
				}
				tokens, want := c.oneSidedLogin(keys), loggedIn
				if !test.isSafe && !strings.HasSuffix(setting, "true") {
					tokens, want = tokens[:1], loginFailed // An answer to the first token would draw out the second.
				}
				if got := s.logIn(conn, tokens); got != want {
					c.Errorf("with the setting %q, %+v: %s, want %s", setting, test, got, want)
				}
			}
			if !strings.HasSuffix(setting, "true") {
				c.wantText(s.call("GET /metrics", ""), `reason="auth_failed"} 3`)
			}
		})
	}
}

func TestTakeoverNeedsADecisionOnKerberosWithoutTLS(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		c.writeKerberosFiles()
		c.must(os.CopyFS(c.dir+"/1/version-2", os.DirFS("../../protocols/zookeeper/datadir/testdata/3.9.5")))
		c.must(errors.Join(os.Chmod(c.dir+"/1", 0o700), os.Chmod(c.dir+"/1/version-2", 0o700)))
		const takenOver = "ZooKeeper's data is taken over"
		for _, test := range []struct{ host, setting, want string }{
			{"0.0.0.0", "", "this server would refuse them"},
			{"0.0.0.0", ", allowPlaintextKerberos: false", "refused, except from this machine"},
			{"0.0.0.0", ", allowPlaintextKerberos: true", "allowed: whoever is on the way"},
			{"0.0.0.0", ", " + c.writeTLSFiles(1), takenOver},
			{"127.0.0.1", "", takenOver},
		} {
			s := c.add(1, "zookeeper", "zookeeper: {"+kerberosSettings+test.setting+"}")
			s.edit(s.address(clientPort), fmt.Sprint(test.host, ":", clientPort))
			var report strings.Builder
			err := Check(&report, s.protocol, s.config())
			c.wantText(fmt.Sprint(&report, err), test.want)
		}

		// Once the data is taken over, the default must not keep the server from starting.
		s := c.add(1, "zookeeper", "zookeeper: {"+kerberosSettings+"}").start()
		c.awaitService([]*testServer{s})
		c.must(s.stop())
		s.edit(s.address(clientPort), fmt.Sprint("0.0.0.0:", clientPort))
		c.must(Check(io.Discard, s.protocol, s.config()))
	})
}

func TestKerberosLoginCountsOnceInTheEnsemble(t *testing.T) {
	for _, settings := range []string{"", ", requireAuth: [sasl]"} {
		withCluster(t, func(c *testCluster) {
			servers, keys := c.kerberosCluster(settings)
			login := c.skewedLogin(keys, 4*time.Minute) // Only the replay cache can refuse it after a restart.
			outcomes := make(chan string)
			for _, s := range servers {
				send := s.sendLogin(login)
				go func() { outcomes <- send() }()
			}
			if got := fmt.Sprint(<-outcomes, ", ", <-outcomes, ", ", <-outcomes); strings.Count(got, loggedIn) != 1 || strings.Count(got, disconnected) != 2 {
				c.Errorf("one login at three servers: %s", got)
			}

			for _, s := range servers {
				c.must(s.stop())
			}
			for _, s := range servers {
				s.start()
			}
			for _, s := range servers {
				c.wantText(s.sendLogin(login)(), disconnected)
				c.wantText(s.sendLogin(c.oneSidedLogin(keys))(), loggedIn)
			}

			c.must(errors.Join(servers[0].stop(), os.RemoveAll(servers[0].data)))
			servers[0].start() // It gets a snapshot.
			virtualtime.Sleep(time.Minute)
			c.wantText(servers[0].sendLogin(login)(), disconnected)
		})
	}
}

// restoreLate returns a function that starts the servers without data, calls record, and restores a backup.
func restoreLate(awaitsRestore bool) func(c *testCluster, servers []*testServer, record func()) {
	return func(c *testCluster, servers []*testServer, record func()) {
		for _, s := range servers {
			c.must(os.RemoveAll(s.data))
			s.login = "operator:a-long-password"
			s.edit("parameters:", fmt.Sprintf("awaitRestore: %v\nhttp: {login: %q}\nparameters:", awaitsRestore, s.login))
			s.start()
		}
		virtualtime.Sleep(time.Minute)
		record()
		var backup strings.Builder
		c.must(adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1}, tree.New()))
		c.wantText(servers[0].call("PUT /backup", backup.String()), "200 OK")
		virtualtime.Sleep(10 * time.Millisecond)
	}
}

func TestKerberosLoginIsUselessAtASuccessor(t *testing.T) {
	// Each function starts the successor of the stopped servers. It calls record while a predecessor could still serve.
	for name, succeed := range map[string]func(c *testCluster, servers []*testServer, record func()){
		"one copy of the folders starts early": func(c *testCluster, servers []*testServer, record func()) {
			for i, s := range servers {
				if s.start(); i == 0 {
					record()
				}
			}
		},
		"one copy serves reads early": func(c *testCluster, servers []*testServer, record func()) {
			for _, s := range servers {
				s.edit("parameters: {", `parameters: {readOnly: "yes", `)
				s.edit("zookeeper: {", "zookeeper: {words: [isro], ")
				s.start()
			}
			virtualtime.Sleep(time.Minute)
			for _, s := range servers {
				c.must(s.stop())
			}
			for i, s := range servers {
				if s.start(); i == 0 {
					virtualtime.Sleep(20 * time.Second)
					if mode := s.word("isro"); mode != "ro" {
						c.Fatalf("the lone server answers isro with %q", mode)
					}
					record()
				}
			}
		},
		"the servers await a backup":      restoreLate(true),
		"the servers serve an empty tree": restoreLate(false),
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(c *testCluster) {
				servers, keys := c.kerberosCluster("")
				for _, s := range servers {
					c.must(s.stop())
				}
				var login []string
				succeed(c, servers, func() {
					virtualtime.Sleep(100 * time.Millisecond)
					login = c.oneSidedLogin(keys)
					virtualtime.Sleep(time.Millisecond)
				})
				c.awaitService(servers)
				for _, s := range servers {
					c.wantText(s.sendLogin(c.oneSidedLogin(keys))(), loggedIn)
					c.wantText(s.sendLogin(login)(), disconnected)
				}
			})
		})
	}
}

func TestKerberosClientWithASlowClockWaitsOnlyAfterAStart(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		const behind = time.Minute
		servers, keys := c.kerberosCluster("")
		virtualtime.Sleep(behind)
		c.must(servers[2].stop())
		servers[2].start()
		virtualtime.Sleep(behind / 2)
		c.wantText(servers[0].sendLogin(c.skewedLogin(keys, -behind))(), loggedIn)
		c.wantText(servers[2].sendLogin(c.skewedLogin(keys, -behind))(), disconnected)
		virtualtime.Sleep(behind)
		c.wantText(servers[2].sendLogin(c.skewedLogin(keys, -behind))(), loggedIn)
	})
}

func TestKerberosClientIsDisconnectedUntilItsLoginIsDurable(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		servers, keys := c.kerberosCluster("")
		send := servers[0].sendLogin(c.oneSidedLogin(keys))
		resume := make(chan struct{})
		for _, s := range servers {
			s.onSync(func(string) error { <-resume; return nil })
		}
		c.wantText(send(), disconnected)
		close(resume)
		virtualtime.Sleep(10 * time.Second)
		c.wantText(servers[0].sendLogin(c.oneSidedLogin(keys))(), loggedIn)
	})
}

func TestKerberosWithoutTLSIsWarnedOf(t *testing.T) {
	const plainPort, clockAhead = "whoever sees a login by Kerberos", "a client's clock is ahead"
	withCluster(t, func(c *testCluster) {
		servers, keys := c.kerberosCluster("")
		log, err := os.Create(c.dir + "/log")
		c.must(err)
		c.Cleanup(func() { log.Close() })
		s := servers[0]
		c.must(s.stop())
		s.start(WithLogOutput(log))
		c.awaitService(servers)
		c.wantText(s.sendLogin(c.oneSidedLogin(keys))(), loggedIn)
		local := s.connectBetween("127.0.0.1", "127.0.0.1")
		openSession(local)
		c.wantText(s.logIn(local, c.skewedLogin(keys, time.Minute)), loggedIn)
		if text := s.read(log.Name()); strings.Contains(text, plainPort) || strings.Contains(text, clockAhead) {
			c.Errorf("a local client, or one with the right time, has caused a warning:\n%s", text)
		}

		c.wantText(s.sendLogin(c.skewedLogin(keys, time.Minute))(), loggedIn)
		c.wantText(s.read(log.Name()), clockAhead, "client=ann@R", "ahead=1m0s")

		s.edit(s.address(clientPort), fmt.Sprint("0.0.0.0:", clientPort))
		// restart returns what the server logs when it starts with an edited configuration.
		restart := func(from, to string) string {
			c.must(s.stop())
			s.edit(from, to)
			earlier := len(s.read(log.Name()))
			s.start(WithLogOutput(log))
			return s.read(log.Name())[earlier:]
		}
		c.wantText(restart("", ""), plainPort)
		if text := restart("Kerberos: true", "Kerberos: false"); strings.Contains(text, "by Kerberos") {
			c.Errorf("an operator who demands TLS is warned:\n%s", text)
		}
		c.wantText(restart(", allowPlaintextKerberos: false", ""), "cannot log in by Kerberos without TLS")
	})
}
