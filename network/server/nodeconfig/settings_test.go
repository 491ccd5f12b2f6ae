package nodeconfig_test

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/server/nodeconfig"
)

var update = flag.Bool("update", false, "rewrite settings.md")

// minimalZooCfg has two lines, so what a test appends begins in line 3.
const minimalZooCfg = "dataDir=DIR\nclientPort=2181\n"

// refusals returns the messages of the problems in an error, each with its place.
func refusals(t *testing.T, err error) (all []string) {
	t.Helper()
	parts := []error{err}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		parts = joined.Unwrap()
	}
	for _, part := range parts {
		problem, ok := errors.AsType[*nodeconfig.Problem](part)
		if part == nil {
			continue
		} else if !ok || problem.Hint == "" {
			t.Fatalf("%v is not a problem with a hint", part)
		}
		problem.File = filepath.Base(problem.File)
		all = append(all, problem.Error())
	}
	return all
}

func TestReferenceIsCurrent(t *testing.T) {
	want := nodeconfig.SettingsReference()
	if *update {
		if err := os.WriteFile("settings.md", []byte(want), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile("settings.md"); err != nil || string(got) != want {
		t.Errorf("settings.md is outdated (%v): go test ./network/server/nodeconfig -run Reference -update", err)
	}
}

// The list has the names of all settings and system properties in the administrator's guide.
func TestTableHasEverySettingOfTheGuide(t *testing.T) {
	keys, err := os.ReadFile("testdata/zookeeper-3.9-keys.txt")
	if err != nil {
		t.Fatal(err)
	}
	for key := range strings.FieldsSeq(string(keys)) {
		c, err := nodeconfig.Parse("zoo.cfg", []byte(key+"=1\n"+minimalZooCfg))
		if err != nil && strings.Contains(err.Error(), "is unknown") ||
			err == nil && slices.ContainsFunc(c.ZooCfg.Settings, func(s nodeconfig.Setting) bool { return s.Support == nodeconfig.Unknown }) {
			t.Errorf("%s is not in the table", key)
		}
	}
}

func TestProtectionsAreRefusedTogether(t *testing.T) {
	lines := []string{
		"sslQuorum=true", "kerberos.canonicalizeHostNames = true ", "quorum.auth.serverRequireSasl:true", "quorum.auth.learnerRequireSasl yes",
		"kerberos.removeHostFromPrincipal=yes", "secureClientPort=2281", "ssl.keyStore.passwd=hunter2",
		"ssl.trustStore.type=BCFKS", "ssl.quorum.crl=true", "zookeeper.ssl.crl=true", "ssl.protocol=SSLv3", "portUnification=1",
		"admin.needClientAuth=true", "admin.forceHttps=", "authProvider.1=com.example.Provider",
		"requireClientAuthScheme=all", "client.secure=yes", "letAnySaslUserDoX=all", "DigestAuthenticationProvider.digestAlg=SHA-256", "group.1=1:2:3", "weight.1=0",
		"oraclePath=/oracle", "peerType=observer", "db.autocreate=false", "enforce.auth.enabled=yes", "admin.snapshot.enabled=no", "audit.enable=true # on",
		// These keys are misspelt.
		"sslquorum=true", "SSL.keystore.location=x", "enforce.auth.enable=true", "enforceAuthEnabled=true", "quorum.auth.new=1", "datalogdir=/log",
		"dataLogsDir=/log", "clientPortAdress=127.0.0.1", "reconfigEnable=false", "Server.4=a:1:2", "server.x=a:1:2", "metricsProvider.ssl.keyStore.path=x", "quorumlab.http.logins=a:b",
	}
	_, _, err := parseZooCfgText(t, minimalZooCfg+strings.Join(lines, "\n"), "")
	got := refusals(t, err)
	if len(got) != len(lines) || strings.Contains(err.Error(), "hunter2") {
		t.Fatalf("%d lines give %d problems:\n%v", len(lines), len(got), err)
	}
	for i, line := range lines {
		key := line[:strings.IndexAny(line, "=: ")]
		if place := (&nodeconfig.Problem{File: "zoo.cfg", Line: i + 3, Column: 1, Message: key}).Error(); !strings.HasPrefix(got[i], place) {
			t.Errorf("%s is refused with %q, want it to begin with %q", line, got[i], place)
		}
	}
}

func TestSettingsThatAskForNothingAreAccepted(t *testing.T) {
	for line, want := range map[string]nodeconfig.Support{
		"sslQuorum=False ":                nodeconfig.Honoured,
		"sslQuorum=true\nsslQuorum=false": nodeconfig.Honoured,
		"ssl.quorum.keyStore.location=":   nodeconfig.Honoured,
		"skipACL=no":                      nodeconfig.Honoured,
		"electionAlg=3":                   nodeconfig.Harmless,
		"autopurge.purgeInterval=1":       nodeconfig.Honoured,
		"preAllocSize=1024":               nodeconfig.Harmless,
		"enforce.auth.enabled=false":      nodeconfig.Honoured,
		"maxClientCnxns=-1":               nodeconfig.Honoured,
		"maxCnxns=-1":                     nodeconfig.Honoured,
		"secureClientPort=0":              nodeconfig.Honoured,
		"forceSync=no":                    nodeconfig.Unsupported,
		"zookeeper.sasl.client=false":     nodeconfig.Harmless,
		"serverId=1":                      nodeconfig.Unknown,
		"snapCounts=5":                    nodeconfig.Unknown,
	} {
		c, _, err := parseZooCfgText(t, minimalZooCfg+line, "")
		if err != nil || len(c.ZooCfg.Settings) != 3 || c.ZooCfg.Settings[2].Support != want {
			t.Errorf("%s: %+v, %v; want %s", line, c, err, want)
		}
	}
}

func TestPropertiesSyntaxHidesNothing(t *testing.T) {
	for _, text := range []string{
		"ssl\\\n   Quorum=tr\\\n\tue", `\u0073slQuorum=true`, `s\slQuorum true`, "# a comment is not continued \\\nsslQuorum=true",
		"a=b\\\\\nsslQuorum=true", "a=b\rsslQuorum=true\r", "\f sslQuorum\t:\ttrue\\", "sslQuorum=false\nsslQuorum=true",
	} {
		if _, _, err := parseZooCfgText(t, minimalZooCfg+text, ""); err == nil || !strings.Contains(err.Error(), "sslQuorum=true needs") {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, _, err := parseZooCfgText(t, "\ufeffsslQuorum=true\n"+minimalZooCfg, ""); err == nil {
		t.Error("a byte order mark hides the first line")
	}
	if _, _, err := parseZooCfgText(t, minimalZooCfg+"a=b\\\nsslQuorum=true", ""); err != nil {
		t.Errorf("a continuation line is taken for a setting: %v", err)
	}
}

func TestDynamicFileIsChecked(t *testing.T) {
	file := filepath.Join(t.TempDir(), "zoo.cfg.dynamic")
	if err := os.WriteFile(file, []byte("server.1=a:2888:3888\nserver.2=b:2888:3888:obsrever\ngroup.1=1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, _, err := parseZooCfgText(t, minimalZooCfg+"dynamicConfigFile="+file, "1")
	if got := refusals(t, err); len(got) != 2 || !strings.HasPrefix(got[0], "zoo.cfg.dynamic:2:1: server.2") || !strings.HasPrefix(got[1], "zoo.cfg.dynamic:3:1: group.1") {
		t.Errorf("%q", got)
	}
}

func TestFlagsAreRefusedLikeLines(t *testing.T) {
	for _, variable := range []string{"SERVER_JVMFLAGS", "JVMFLAGS", "KAFKA_OPTS", "JAVA_OPTS", "JAVA_TOOL_OPTIONS", "EXTRA_ARGS"} {
		t.Run(variable, func(t *testing.T) {
			for _, flags := range []string{
				"-Xmx1g -Dzookeeper.sslQuorum=true", `"-Dzookeeper.sslQuorum=true"`, `-DsslQuorum='true'`, "-Da=it's\n-Dzookeeper.sslQuorum=true -Db=it's",
				`"-Xmx1g -Dzookeeper.sslQuorum=true"`, "-Djava.security.auth.login.config=/jaas.conf", "-Dzookeeper.ssl.new=1", "-Dzookeeper.sslQuorum", "@flags",
				"\"-Xmx1g\n-Dzookeeper.sslQuorum=true\"", `-D"zookeeper.sslQuorum"=true`, `-Da="x -Dzookeeper.sslQuorum=true -Db="y`, "-XX:VMOptionsFile=flags",
			} {
				t.Setenv(variable, flags)
				_, _, err := parseZooCfgText(t, minimalZooCfg, "")
				if got := refusals(t, err); len(got) != 1 || !strings.HasPrefix(got[0], variable+": ") {
					t.Errorf("%s: %q", flags, got)
				}
			}
		})
	}
}

func TestFlagsTakeEffect(t *testing.T) {
	t.Setenv("SERVER_JVMFLAGS", "-Xmx1g -Dlog4j.configuration=file:x -Dcom.sun.management.jmxremote.ssl=false -Djava.security.egd=file:/dev/urandom "+
		"-Dzookeeper.log.dir=/log -Djute.maxbuffer=1 -Dzookeeper.maxCnxns=1 -Dzookeeper.enforce.auth.enabled=true -Dzookeeper.enforce.auth.schemes='digest, ip'")
	t.Setenv("JVMFLAGS", "-Djute.maxbuffer=2")
	c, _, err := parseZooCfgText(t, minimalZooCfg+"maxCnxns=3", "")
	if err != nil {
		t.Fatal(err)
	}
	if z := c.ZooKeeper; z.Packet != 2 || z.Connections != 3 || !slices.Equal(z.RequireAuth, []string{"digest", "ip"}) {
		t.Errorf("%+v", z)
	}
	_, _, err = parseZooCfgText(t, minimalZooCfg+"enforce.auth.enabled=false", "")
	if got := refusals(t, err); len(got) != 1 || !strings.Contains(got[0], "contradicts zookeeper.enforce.auth.enabled=true in SERVER_JVMFLAGS") {
		t.Errorf("the file turns off what a flag turns on: %q", got)
	}
}

func TestEnforcedSchemesMustBeUsable(t *testing.T) {
	for _, schemes := range []string{"", "sasl", "digest,sasl", "x509", "Digest"} {
		if _, _, err := parseZooCfgText(t, minimalZooCfg+"enforce.auth.enabled=true\nenforce.auth.schemes="+schemes, ""); len(refusals(t, err)) != 1 {
			t.Errorf("%q: %v", schemes, err)
		}
	}
}

func TestClientPortDoesNotWidenTheAddress(t *testing.T) {
	c, _, err := parseZooCfgText(t, minimalZooCfg+"server.1=a:2888:3888;127.0.0.1:2181", "")
	if err != nil || c.Listen.Clients != "127.0.0.1:2181" {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestNoPortIsWiderThanAskedFor(t *testing.T) {
	const secure = "dataDir=DIR\nsecureClientPort=2281\nssl.keyStore.location=a.pem\nssl.trustStore.location=a.pem\n"
	c, _, err := parseZooCfgText(t, secure+"clientPort=0", "")
	if err != nil || c.Listen.Clients != ":2281" || c.ZooKeeper.Secure != "" || c.ZooKeeper.TLS == nil {
		t.Errorf("clientPort=0 must leave only the port with TLS: %+v, %v", c, err)
	}
	for _, text := range []string{
		secure + "clientPortAddress=127.0.0.1", minimalZooCfg + "secureClientPortAddress=10.0.0.1",
		minimalZooCfg + "server.1=a:2888:3888;127.0.0.1:2181;127.0.0.1:2281", minimalZooCfg + "server.1=a:2888:3888;2181;2281",
		minimalZooCfg + "server.1=a:2888:3888;::1:2181",
	} {
		if _, _, err := parseZooCfgText(t, text, ""); len(refusals(t, err)) != 1 {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestFramesHoldTheLargestRequest(t *testing.T) {
	c, _, err := parseZooCfgText(t, minimalZooCfg+"jute.maxbuffer=50000000", "")
	if err != nil || c.DriverLimits().MaxFrameBytes <= 50_000_000 || c.DriverLimits().MaxQueueBytes <= 100_000_000 {
		t.Errorf("%+v, %v", c, err)
	}
	for _, limit := range []string{"frame", "queue"} {
		if _, _, err := parseZooCfgText(t, minimalZooCfg+"jute.maxbuffer=50000000\nquorumlab.limits."+limit+"=32MiB", ""); len(refusals(t, err)) != 1 {
			t.Errorf("a %s that is too small: %v", limit, err)
		}
	}
}

func TestLongInitLimitIsCut(t *testing.T) {
	c, _, err := parseZooCfgText(t, minimalZooCfg+"tickTime=2000\ninitLimit=30000", "")
	if err != nil || c.Parameters["initLimit"] != "65535" {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestProtectionsInStartScriptsAreNotIgnored(t *testing.T) {
	c, dir, err := parseZooCfgText(t, minimalZooCfg, "")
	if err != nil {
		t.Fatal(err)
	}
	script := `# SERVER_JVMFLAGS=-Dzookeeper.sslQuorum=true
export CLIENT_JVMFLAGS="-Djava.security.auth.login.config=/client.conf"
export JVMFLAGS="-Xmx1g -Dzookeeper.log.dir=$LOGS -Djute.maxbuffer=5 -Dzookeeper.sslQuorum=false"
export SERVER_JVMFLAGS=-Dzookeeper.audit.enable=true
`
	if err := os.WriteFile(filepath.Join(dir, "java.env"), []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("JVMFLAGS", "-Dzookeeper.log.dir=/log")
	_, err = c.Reread()
	if got := refusals(t, err); len(got) != 1 || !strings.HasPrefix(got[0], "java.env:4:1: zookeeper.audit.enable=true") {
		t.Errorf("%q", got)
	}
	t.Setenv("SERVER_JVMFLAGS", "-Dzookeeper.audit.enable=true")
	c, err = c.Reread()
	if err != nil || !slices.ContainsFunc(c.ZooCfg.Settings, func(s nodeconfig.Setting) bool {
		return s.Text == "jute.maxbuffer=5" && s.Support == nodeconfig.Unsupported
	}) {
		t.Errorf("with the flag exported, want only a warning about jute.maxbuffer: %+v, %v", c, err)
	}
}

func TestProtectionsInDebiansEnvironmentFileAreNotIgnored(t *testing.T) {
	c, dir, err := parseZooCfgText(t, minimalZooCfg, "")
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "environment"), []byte("NAME=zookeeper\nJAVA_OPTS=-Dzookeeper.audit.enable=true\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	_, err = c.Reread()
	if got := refusals(t, err); len(got) != 1 || !strings.HasPrefix(got[0], "environment:2:1: zookeeper.audit.enable=true") {
		t.Errorf("%q", got)
	}
}

func TestErrorsInYAMLShowNoSecret(t *testing.T) {
	for _, line := range []string{`http: {login: "ops:hunter2", host: [a]}`, "http: {login: hunter2}", "zookeeper: {superdigest: 'a:hunter2'}"} {
		_, err := nodeconfig.Parse("file", []byte("id: 1\ncluster: a\nprotocol: zookeeper\ndata: d\nlisten: {clients: ':2181'}\n"+line))
		if err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// Hints name settings through Example. Each of them must work in both kinds of file.
func TestExamplesCanBeFollowed(t *testing.T) {
	const yaml = "id: 1\ncluster: a\nprotocol: zookeeper\ndata: d\nlisten: {clients: ':2181'}\n"
	for _, test := range []struct {
		path, value string
		field       func(*nodeconfig.Config) any
		want        any
	}{
		{"parameters.reads", "local", func(c *nodeconfig.Config) any { return c.Parameters["reads"] }, "local"},
		{"http.login", "NAME:PASSWORD", func(c *nodeconfig.Config) any { return c.HTTP.Login }, "NAME:PASSWORD"},
		{"http.hosts", "NAME", func(c *nodeconfig.Config) any { return c.HTTP.Hosts }, []string{"NAME"}},
		{"zookeeper.superDigest", "NAME:DIGEST", func(c *nodeconfig.Config) any { return c.ZooKeeper.SuperDigest }, "NAME:DIGEST"},
		{"awaitRestore", "true", func(c *nodeconfig.Config) any { return c.AwaitRestore }, true},
		{"limits.frame", "32MiB", func(c *nodeconfig.Config) any { return c.DriverLimits().MaxFrameBytes }, 32 << 20},
		{"limits.unauthenticated", "7", func(c *nodeconfig.Config) any { return c.DriverLimits().MaxUnauthenticated }, 7},
		{"log.level", "debug", func(c *nodeconfig.Config) any { return c.Log.Level }, "debug"},
	} {
		for _, text := range []string{minimalZooCfg, yaml} {
			c, err := nodeconfig.Parse("file", []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			example := c.SettingSyntax(test.path, test.value)
			if c, err = nodeconfig.Parse("file", []byte(text+example)); err != nil || !reflect.DeepEqual(test.field(c), test.want) {
				t.Errorf("%s: %+v, %v", example, c, err)
			}
		}
	}
}

func TestReloadOfZooCfg(t *testing.T) {
	c, dir, err := parseZooCfgText(t, zooCfg, "2")
	if err != nil {
		t.Fatal(err)
	}
	for line, applies := range map[string]bool{
		"server.3=zoo3:2888:3888": true, "sslQuorum=true": false, "admin.snapshot.enabled=false": false, "dataLogDir=/log": false,
		"enforce.auth.enabled=true\nenforce.auth.schemes=digest": false,
	} {
		if err := os.WriteFile(filepath.Join(dir, "zoo.cfg"), []byte(strings.ReplaceAll(zooCfg, "DIR", dir)+line), 0o600); err != nil {
			t.Fatal(err)
		}
		if next, err := c.Reread(); (err == nil && c.EqualExceptPeers(next)) != applies {
			t.Errorf("a reload with %s: error %v, want it applied: %t", line, err, applies)
		}
	}
}
