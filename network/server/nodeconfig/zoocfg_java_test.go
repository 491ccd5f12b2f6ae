package nodeconfig_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols/zookeeper"
)

// The values are those that ZooKeeper 3.10.0 reads. "" stands for a refusal, also where ZooKeeper silently takes its default.
func TestValuesAreThoseOfZooKeeper(t *testing.T) {
	const stores = "\nssl.keyStore.location=key\nssl.trustStore.location=trust"
	for _, group := range []struct {
		prefix, suffix string
		field          func(*nodeconfig.Config) any
		values         map[string]string
	}{
		{"tickTime=", "", func(c *nodeconfig.Config) any { return c.ZooCfg.TickTime }, map[string]string{
			"02000": "2000", "+2000": "2000", "2000\x00\t": "2000", `\u0032000`: "2000",
			"0x7d0": "", "2_000": "", "2000 # ms": "", "2000\xa0": "", "2147483648": "", "": "",
		}},
		{"maxClientCnxns=", "", func(c *nodeconfig.Config) any { return c.ZooKeeper.PerAddress }, map[string]string{"010": "10", "09": "9", "-5": "-1"}},
		{"jute.maxbuffer=", "", func(c *nodeconfig.Config) any { return c.ZooKeeper.Packet }, map[string]string{
			"0x1000": "4096", "#1000": "4096", "+0X1000": "4096", "010000": "4096", "": "0", "09": "", "0b1": "", "0o7": "", "0x_1": "", "4M": "",
		}},
		{"fsync.warningthresholdms=", "", func(c *nodeconfig.Config) any { return c.Log.FsyncWarning.Hours() > 500 }, map[string]string{"9999999999": "true"}},
		{"clientPort=", "", func(c *nodeconfig.Config) any { return c.Listen.Clients }, map[string]string{"+02181": ":2181", "0x885": "", "-1": "", "": ""}},
		{"admin.serverPort=", "", func(c *nodeconfig.Config) any { return c.Listen.Admin }, map[string]string{"0x50": "0.0.0.0:80", "010": "0.0.0.0:8", "08080": ""}},
		{"autopurge.purgeInterval=", "", func(c *nodeconfig.Config) any { return *c.Autopurge.PurgeInterval }, map[string]string{
			"010": "10", "30m": "0.5", "30M": "0.5", "900s": "0.25", "3600000MS": "1", "2h": "2", "1d": "24", "0s": "0", "-7": "0",
			"1.5h": "", "1h30m": "", "1 h": "", "1w": "", "h": "", "": "",
		}},
		{"X509AuthenticationProvider.superUser=", "", func(c *nodeconfig.Config) any { return c.ZooKeeper.SuperSubject }, map[string]string{
			"CN=\xe9": "CN=é", "CN=é": "CN=Ã©", `CN=\u00e9\ud83d\ude00`: "CN=é😀", "CN=\xa0\x85": "CN=\u00a0\u0085", `CN=\\u`: `CN=\u`, `CN=\users`: "",
			"CN=a\n\\\n#X509AuthenticationProvider.superUser=\\\nX509AuthenticationProvider.superUser=CN=b": "CN=b",
		}},
		{"clientPort=0\nserver.1=a:2888:3888", stores, func(c *nodeconfig.Config) any { return c.Listen.Clients + " " + c.ZooKeeper.Secure }, map[string]string{
			";2181;2281": ":2181 :2281", ";[::1]:02181;127.0.0.1:+2281": "[::1]:2181 127.0.0.1:2281", ";;2281": ":2281 ", ";2181;": ":2181 ",
			";;127.0.0.1:2281\nsecureClientPort=2281": "127.0.0.1:2281 ", ";2181;x": "", " # one;2181": "",
		}},
		{"standaloneEnabled=false\nserver.1=", "", func(c *nodeconfig.Config) any { return c.Servers() }, map[string]string{
			"a:02888:+3888;": "server.1=a:2888:3888", "a:1:2: Participant |b:1:2:participant": "server.1=a:1:2|b:1:2:participant",
			"a:1:2:observer|b:1:2:participant": "", "a:1:x": "",
		}},
		{"secureClientPort=2281" + stores, "", func(c *nodeconfig.Config) any { return c.ZooKeeper.TLS.Authority }, map[string]string{
			"\nssl.server.trustStore.location=clients\nssl.client.keyStore.location=x": "clients", "\nssl.server.trustStore.location=": "trust",
		}},
	} {
		for value, want := range group.values {
			c, _, err := parseZooCfgText(t, minimalZooCfg+group.prefix+value+group.suffix, "+01\r\nOnly the first line counts.")
			got := ""
			if len(refusals(t, err)) == 0 {
				got = fmt.Sprint(group.field(c))
			}
			if got != want {
				t.Errorf("%q gives %q, want %q; error: %v", group.prefix+value, got, want, err)
			}
		}
	}
}

func TestDataUnderANameInUTF8IsNotOverlooked(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "数", nodeconfig.OwnFolder), 0o700); err != nil {
		t.Fatal(err)
	}
	advised := "dataDir=" + dir + `/\u6570`
	if _, _, err := parseZooCfgText(t, minimalZooCfg+"dataDir="+dir+"/数", ""); err == nil || !strings.Contains(err.Error(), advised) {
		t.Errorf("%v, want the hint %s", err, advised)
	}
	if c, _, err := parseZooCfgText(t, minimalZooCfg+advised, ""); err != nil || c.ZooCfg.DataDir != dir+"/数" {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestRewrittenFilesMeanTheSame(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, content string) {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const name = "é😀.cfg"
	write("myid", "1")
	write(name, "dataDir=.\nssl.keyStore.location=\xe9\nssl.trustStore.location=é\nserver.1=a:1:2;;2281\nserver.2=b:1:2;2181;b:2281\n")
	before, err := nodeconfig.Read(name)
	if err != nil {
		t.Fatal(err)
	}
	servers, _ := zookeeper.ParseSpecs(before.Servers() + ",server.3=ç:1:2;2181")
	dynamic, static, err := before.DynamicFiles(servers, 1)
	want := "server.1=a:1:2:participant;;2281\nserver.2=b:1:2:participant;0.0.0.0:2181;b:2281\nserver.3=\\u00e7:1:2:participant;0.0.0.0:2181\n"
	if err != nil || dynamic.Content != want {
		t.Fatalf("%q, %v; want %q", dynamic.Content, err, want)
	}
	write(dynamic.Name, dynamic.Content)
	write(static.Name, static.Content)
	if after, err := before.Reread(); err != nil || !before.EqualExceptPeers(after) || after.Peers[3] != "ç:1" {
		t.Errorf("%+v, %v", after, err)
	}
}
