package nodeconfig_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
)

// zooCfg is what ZooKeeper's own guide has people write, and more.
const zooCfg = `# an ensemble
tickTime=2000
initLimit=10
syncLimit = 5
dataDir=DIR
clientPort=2181
4lw.commands.whitelist=ruok, mntr
maxClientCnxns=0
jute.maxbuffer=0x1fffff
zookeeper.DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=
autopurge.purgeInterval=24
server.1=zoo1:2888:3888
server.2=[::1]:2888:3888:participant;0.0.0.0:2182
server.5=zoo5:2889:3888:observer
`

func parseZooCfgText(t *testing.T, config, myid string) (*nodeconfig.Config, string, error) {
	t.Helper()
	dir := t.TempDir()
	if myid != "" {
		if err := os.WriteFile(filepath.Join(dir, "myid"), []byte(myid), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	name := filepath.Join(dir, "zoo.cfg")
	if err := os.WriteFile(name, []byte(strings.ReplaceAll(config, "DIR", dir)), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := nodeconfig.Read(name)
	return c, dir, err
}

func TestZooKeepersConfiguration(t *testing.T) {
	c, dir, err := parseZooCfgText(t, zooCfg, "2\n")
	if err != nil {
		t.Fatal(err)
	}
	if c.ID != 2 || c.Protocol != "zookeeper" || c.Data != filepath.Join(dir, "quorumlab") ||
		!reflect.DeepEqual(c.Peers, map[protocols.NodeID]string{1: "zoo1:2888", 5: "zoo5:2889"}) ||
		!reflect.DeepEqual(c.Members, []protocols.NodeID{1, 2}) || c.Listen.Peers != "[::1]:2888" || c.Listen.Clients != "0.0.0.0:2181" {
		t.Errorf("%+v", c)
	}
	if want := map[string]string{"initLimit": "200", "syncLimit": "100", "minSessionTimeout": "40", "maxSessionTimeout": "400", "containerInterval": "600", "resize": "yes"}; !reflect.DeepEqual(c.Parameters, want) {
		t.Errorf("in ticks of %v: %v, want %v", c.Tick, c.Parameters, want)
	}
	want := nodeconfig.ZooKeeper{Words: []string{"ruok", "mntr", "srvr"}, SuperDigest: "super:D/InIHSb7yEEbrWz8b9l71RjZJU=", PerAddress: -1, Packet: 0x1fffff}
	if !reflect.DeepEqual(c.ZooKeeper, want) {
		t.Errorf("%+v", c.ZooKeeper)
	}
	if again, err := c.Reread(); err != nil || !c.EqualExceptPeers(again) {
		t.Errorf("read again: %+v, %v", again, err)
	}
}

func TestServersNumberedFromZero(t *testing.T) {
	ensemble, _, err := parseZooCfgText(t, zooCfg+"server.0=zoo0:2888:3888", "0")
	if err != nil || ensemble.Listen.Peers != "zoo0:2888" || !strings.HasSuffix(ensemble.Servers(), ",server.0=zoo0:2888:3888") {
		t.Fatalf("%+v, %v", ensemble, err)
	}
	// Otherwise its data folder would belong to another node once the server is given peers.
	if alone, _, err := parseZooCfgText(t, "dataDir=DIR\nclientPort=2181", "0"); err != nil || alone.ID != ensemble.ID {
		t.Errorf("a standalone server is %+v, %v", alone, err)
	}
}

func TestZooKeeperAlone(t *testing.T) {
	for _, config := range []string{
		"dataDir=DIR\nclientPort=2181\nclientPortAddress=127.0.0.1\n",
		"dataDir DIR\nclientPort : 2181\nclientPortAddress\t127.0.0.1\r\n",
		"dataDir=DIR\nserver.1=localhost:2888:3888;127.0.0.1:2181\n",
		`dataDir=DIR` + "\n" + `server.0=localhost\:2888\:3888;127.0.0.1\:2181`, // as Java writes it
	} {
		c, _, err := parseZooCfgText(t, config, "")
		if err != nil || c.ID != 1 || c.Peers != nil || c.Listen.Clients != "127.0.0.1:2181" || !reflect.DeepEqual(c.ZooKeeper.Words, []string{"srvr"}) {
			t.Errorf("%s\nis %+v, %v", config, c, err)
		}
	}
}

func TestZooKeepersConfigurationIsWrong(t *testing.T) {
	for _, c := range []struct{ config, myid, want string }{
		{zooCfg, "", "zoo.cfg:5:1: the number of this server is missing"},
		{zooCfg, "7", `has "7", and there is no such server.N`},
		{zooCfg + "server.1000=zoo0:2888:3888", "1", "zoo.cfg:15:1: 1000 is too large"},
		{"dataDir=DIR\n", "", "zoo.cfg:1:1: clientPort is missing"},
		{"datadir=DIR\nclientport=2181\n", "", "Did you mean dataDir?"},
		{"dataDir=DIR\nclientPort=99999\n", "", `zoo.cfg:2:1: clientPort is "99999", which is not a port`},
		{strings.Replace(zooCfg, "=2000", "=soon", 1), "1", `zoo.cfg:2:1: tickTime is "soon", and must be a whole number from 1`},
		{strings.Replace(zooCfg, "zoo1:2888:3888", "zoo1", 1), "2", `zoo.cfg:12:1: "zoo1" is no address of a server`},
	} {
		if _, _, err := parseZooCfgText(t, c.config, c.myid); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %s", err, c.want)
		}
	}
}

// TestZooKeepersDynamicConfiguration: after a change of the members ZooKeeper keeps the servers in a
// file of its own. Clients get the server list from that file.
func TestZooKeepersDynamicConfiguration(t *testing.T) {
	servers := filepath.Join(t.TempDir(), "zoo.cfg.dynamic")
	if err := os.WriteFile(servers, []byte("server.1=a:2888:3888:participant;0.0.0.0:2181\nserver.2=b:2888:3888\nversion=100000000\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c, _, err := parseZooCfgText(t, "dataDir=DIR\nreconfigEnabled=true\nreadonlymode.enabled=true\ndynamicConfigFile="+servers+"\n", "1")
	if err != nil {
		t.Fatal(err)
	}
	if want := "server.1=a:2888:3888:participant;0.0.0.0:2181,server.2=b:2888:3888"; c.Servers() != want || c.Peers[2] != "b:2888" {
		t.Errorf("%q, want %q; peers %v", c.Servers(), want, c.Peers)
	}
	if c.Listen.Clients != "0.0.0.0:2181" || c.Parameters["reconfigure"] != "yes" || c.Parameters["readOnly"] != "yes" ||
		!reflect.DeepEqual(c.ZooKeeper.Words, []string{"srvr", "isro"}) {
		t.Errorf("%+v", c)
	}
}

// TestServerList: clients are told where they reach the servers if that is known of all; of some
// would have them forget the others.
func TestServerList(t *testing.T) {
	good := strings.Replace(good, "protocol: zab", "protocol: zookeeper", 1)
	for _, c := range []struct{ config, want string }{
		{good, "server.1=127.0.0.1:4201:0,server.2=127.0.0.1:4202:0,server.3=[::1]:4203:0"},
		{
			good + "zookeeper: {clients: {2: '127.0.0.1:4102', 3: 'c:4103'}}",
			"server.1=127.0.0.1:4201:0;127.0.0.1:4101,server.2=127.0.0.1:4202:0;127.0.0.1:4102,server.3=[::1]:4203:0;c:4103",
		},
		{good + "zookeeper: {clients: {2: '127.0.0.1:4102'}}", "server.1=127.0.0.1:4201:0,server.2=127.0.0.1:4202:0,server.3=[::1]:4203:0"},
	} {
		config, err := nodeconfig.Parse("node.yaml", []byte(c.config))
		if err != nil || config.Servers() != c.want {
			t.Errorf("%q, %v; want %q", config.Servers(), err, c.want)
		}
	}
	if _, err := nodeconfig.Parse("node.yaml", []byte(good+"zookeeper: {clients: {7: 'a:1'}}")); err == nil || !strings.Contains(err.Error(), "node 7 is no peer of node 1") {
		t.Error(err)
	}
}

func TestZooKeepersTLS(t *testing.T) {
	const stores = "ssl.keyStore.location=node.pem\nssl.trustStore.location=ca\nssl.trustStore.type=PEM\n"
	files := &nodeconfig.TLS{Certificate: "node.pem", Authority: "ca"}
	for _, c := range []struct {
		config, clients string
		want            nodeconfig.ZooKeeper
	}{
		{stores + "secureClientPort=2281", ":2281", nodeconfig.ZooKeeper{TLS: files}},
		{stores + "secureClientPort=2281\nclientPort=2181\nssl.clientAuth=want", ":2181", nodeconfig.ZooKeeper{TLS: files, Secure: ":2281", ClientAuth: "want"}},
		{stores + "clientPort=2181\nclient.portUnification=true", ":2181", nodeconfig.ZooKeeper{TLS: files, Unified: true}},
	} {
		got, _, err := parseZooCfgText(t, "dataDir=DIR\n"+c.config, "")
		c.want.Words, c.want.PerAddress = []string{"srvr"}, 60
		if err != nil || got.Listen.Clients != c.clients || !reflect.DeepEqual(got.ZooKeeper, c.want) {
			t.Errorf("%s\nis %+v, %v", c.config, got, err)
		}
	}
	if _, _, err := parseZooCfgText(t, "dataDir=DIR\nssl.keyStore.location=node.jks\nsecureClientPort=2281", ""); err == nil || !strings.Contains(err.Error(), "zoo.cfg:3:1: secureClientPort=2281 needs") {
		t.Errorf("without a trust store: %v", err)
	}
}

func TestSingleServerLine(t *testing.T) {
	const line = "server.1=a:2888:3888;2181"
	for setting, want := range map[string]string{"": "", "standaloneEnabled=true": "", "standaloneEnabled=false": line} {
		c, _, err := parseZooCfgText(t, "dataDir=DIR\n"+line+"\n"+setting, "1")
		if err != nil {
			t.Fatal(err)
		}
		if isEnsemble := want != ""; c.Servers() != want || (c.Listen.Peers == "a:2888") != isEnsemble || (c.Parameters["minVoters"] == "1") != isEnsemble {
			t.Errorf("%q: the servers are %q, and the configuration is %+v", setting, c.Servers(), c)
		}
	}
}

func TestServersWithSeveralAddresses(t *testing.T) {
	const lines = "dataDir=DIR\nserver.1=a:2888:3888|[::1]:2888:3888|a:2889:3889;2181\nserver.2=b:2888:3888|c:2888:3888:observer;2181\n"
	for setting, want := range map[string]string{"multiAddress.enabled=true": "a:2888|[::1]:2888|a:2889", "quorumListenOnAllIPs=true": ":2888|:2889"} {
		c, _, err := parseZooCfgText(t, lines+setting, "1")
		if err != nil {
			t.Fatal(err)
		}
		if c.Listen.Peers != want || c.Peers[2] != "b:2888|c:2888" || len(c.Members) != 1 {
			t.Errorf("%s: the server listens at %q, with the peers %v and the members %v", setting, c.Listen.Peers, c.Peers, c.Members)
		}
	}
	if _, _, err := parseZooCfgText(t, lines+"multiAddress.enabled=false", "1"); err == nil {
		t.Error("several addresses are accepted although they are switched off")
	}
}
