package server

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestWhichLoginsFormAQuorum(t *testing.T) {
	const (
		first    = "{}"
		second   = "{logsIn: true}"
		required = "{logsIn: true, requiresLogin: true}"
		jaas     = `QuorumServer { MODULE user_zk="%s"; }; QuorumLearner { MODULE username="zk" password="%[1]s"; };`
	)
	for name, test := range map[string]struct {
		// options holds sasl.peers of the two servers, or "" for a server without SASL.
		options                           [2]string
		passwordsDiffer, usesTLS, isReady bool
	}{
		"same password":           {options: [2]string{required, required}, isReady: true},
		"with TLS":                {options: [2]string{required, required}, usesTLS: true, isReady: true},
		"another password":        {options: [2]string{required, required}, passwordsDiffer: true},
		"no login":                {options: [2]string{required, ""}},
		"first round of upgrade":  {options: [2]string{first, ""}, isReady: true},
		"second round of upgrade": {options: [2]string{second, first}, isReady: true},
		"third round of upgrade":  {options: [2]string{required, second}, isReady: true},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(c *testCluster) {
				c.issue("key", nil, "127.0.0.1", 1)
				var servers []*testServer
				for i, options := range test.options {
					password := "secret"
					if test.passwordsDiffer {
						password += fmt.Sprint(i)
					}
					text := strings.ReplaceAll(fmt.Sprintf(jaas, password), "MODULE", "org.apache.zookeeper.server.auth.DigestLoginModule required")
					c.must(os.WriteFile(fmt.Sprint(c.dir, "/jaas", i), []byte(text), 0o600))
					if options != "" {
						options = fmt.Sprintf("zookeeper: {sasl: {jaas: DIR/jaas%d, peers: %s}}", i, options)
					}
					if test.usesTLS {
						options += "\ntls: {certificate: DIR/key, authority: DIR/key}\npeerTLS: {name: any}"
					}
					servers = append(servers, c.add(i+1, "zookeeper", options, 1, 2).start())
				}
				if got := servers[0].call("GET /readyz", ""); strings.HasPrefix(got, "200") != test.isReady {
					c.Errorf("got %s, want ready: %v", got, test.isReady)
				}
			})
		})
	}
}
