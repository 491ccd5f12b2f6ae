package nodeconfig_test

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/network/server/nodeconfig"
)

const (
	digestModule = "org.apache.zookeeper.server.auth.DigestLoginModule required "
	oneUser      = "Server { " + digestModule + `user_super="hunter2"; };`
)

// writeJAAS writes a JAAS file and returns its name.
func writeJAAS(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// parseWithJAAS parses a zoo.cfg with the given lines, and a JAAS file that a JVM flag names.
func parseWithJAAS(t *testing.T, jaas, lines string) (*nodeconfig.Config, error) {
	t.Helper()
	t.Setenv("KAFKA_OPTS", "-Dkims.password=expanded -Djava.security.auth.login.config=file:"+writeJAAS(t, jaas))
	c, _, err := parseZooCfgText(t, minimalZooCfg+lines, "")
	return c, err
}

func TestUsersOfJAASFile(t *testing.T) {
	const jaas = `/* Server { a.B required user_eve="x"; };
	*/ Client { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="${unset}"; };
	Server { // user_eve="x"` + "\r" + digestModule + `
		user_ann="old" user_ann = "a;b} // \"c\" \\ \101\t" "user_bob@site"=bare-word.1;
		org.apache.kafka.common.security.plain.PlainLoginModule OPTIONAL username="admin" password="x"
		user_kim="${kims.password}$" user_super="s"
		;
	};
	Other{` + digestModule + `user_zoë="/*";};`
	for lines, want := range map[string]map[string]string{
		"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\nSASLAuthenticationProvider.superPassword=new": {
			"ann": "a;b} // \"c\" \\ A\t", "bob@site": "bare-word.1", "kim": "expanded$", "super": "new",
		},
		"zookeeper.sasl.serverconfig=Other": {"zoë": "/*"},
	} {
		c, err := parseWithJAAS(t, jaas, lines)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.ZooKeeper.SASL.Passwords(); !maps.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", lines, got, want)
		}
	}
}

func TestErrorsInJAASFile(t *testing.T) {
	const start = "Server {\n" + digestModule + "\n"
	for jaas, want := range map[string]string{
		start + `user_a="hunter2" };`:                                         `3:18: expected ";"`,
		start + `user_a="hunter2"; }`:                                         `3:20: expected ";"`,
		start + `user_a="hunter2";`:                                           `3:18: expected "}"`,
		start + `user_a="x" hunter2; };`:                                      `3:19: expected "="`,
		start + "user_a=\"hunter2\n\"; };":                                    "3:8: the quoted string does not end",
		start + `user_a='hunter2'; };`:                                        "3:8: this character",
		start + `user_a=; };`:                                                 "3:8: expected a value",
		start + `user_a=""; };`:                                               "3:1: a user needs",
		start + `user_a="${hunter2}"; };`:                                     "3:8: the password refers",
		start + "; };\r\n /* hunter2":                                         "4:2: the comment does not end",
		start + "; };\nServer {};":                                            "4:1: an earlier section",
		start + "; com.sun.security.auth.module.Krb5LoginModule required; };": "3:3: Kerberos",
		start + "; com.example.Ldap required; };":                             "3:3: this login module",
		`Server { a.B user_a="hunter2"; };`:                                   "1:14: expected required",
	} {
		_, err := parseWithJAAS(t, jaas, "")
		if got := refusals(t, err); len(got) != 1 || !strings.HasPrefix(got[0], "jaas.conf:"+want) || strings.Contains(got[0], "hunter2") {
			t.Errorf("%s: got %q, want %q", jaas, got, want)
		}
	}
}

func TestSettingsThatRequireSASL(t *testing.T) {
	const enforce = "\nenforce.auth.enabled=true\n"
	for lines, want := range map[string][]string{
		"sessionRequireClientSASLAuth=false":                                               nil,
		"sessionRequireClientSASLAuth=true":                                                {"sasl"},
		"requireClientAuthScheme=sasl":                                                     {"sasl"},
		"enforce.auth.schemes=digest,sasl" + enforce:                                       {"digest", "sasl"},
		"sessionRequireClientSASLAuth=true" + enforce + "enforce.auth.schemes=digest,sasl": {"sasl"},
	} {
		if c, err := parseWithJAAS(t, oneUser, lines); err != nil || !slices.Equal(c.ZooKeeper.RequireAuth, want) {
			t.Errorf("%s: %+v, %v", lines, c, err)
		}
		_, err := parseWithJAAS(t, "Client {};", lines)
		if got := refusals(t, err); len(got) != min(1, len(want)) || len(got) == 1 && !strings.HasPrefix(got[0], "zoo.cfg:3:") {
			t.Errorf("%s without users: %q", lines, got)
		}
	}
}

func TestSASLSettingsWithoutEffectAreRefused(t *testing.T) {
	for lines, want := range map[string]string{
		"sasl.serverconfig=Other":                                                                   "no section Other",
		"SASLAuthenticationProvider.superPassword=hunter2":                                          "no user super",
		"quorum.auth.enableSasl=true":                                                               "has no users",
		"kerberos.removeRealmFromPrincipal=true":                                                    "do not log in by Kerberos",
		"quorumlab.zookeeper.allowPlaintextKerberos=true":                                           "do not log in by Kerberos",
		"quorumlab.zookeeper.allowPlaintextKerberos=yes":                                            "neither true nor false",
		"sessionRequireClientSASLAuth=true\nenforce.auth.enabled=true\nenforce.auth.schemes=digest": "requires another login",
	} {
		_, err := parseWithJAAS(t, strings.Replace(oneUser, "user_super", "user_ann", 1), lines)
		if got := refusals(t, err); len(got) != 1 || !strings.HasPrefix(got[0], "zoo.cfg:3:") || !strings.Contains(got[0], want) || strings.Contains(got[0], "hunter2") {
			t.Errorf("%s: got %q, want %q", lines, got, want)
		}
	}
}

func TestPlaintextKerberosInZooCfg(t *testing.T) {
	const jaas = `Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="keytab" principal="zookeeper/a@R"; };`
	const key = "quorumlab.zookeeper.allowPlaintextKerberos"
	for line, want := range map[string]*bool{"": nil, key + "=false": new(false), key + "=true": new(true)} {
		c, err := parseWithJAAS(t, jaas, line)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(c.ZooKeeper.AllowPlaintextKerberos, want) {
			t.Errorf("%q is read wrongly", line)
		}
	}
}

// What a zoo.cfg says about SASL can be written as YAML, without the passwords, and read again.
func TestSASLInYAML(t *testing.T) {
	c, err := parseWithJAAS(t, oneUser, "superUser=ann\nsuperUser.2=bob\nallowSaslFailedClients=true\nsasl.serverconfig=Server")
	if err != nil {
		t.Fatal(err)
	}
	if s := c.ZooKeeper.SASL; !slices.Equal(s.SuperUsers, []string{"ann", "bob"}) || !s.AllowFailedClients {
		t.Errorf("%+v", s)
	}
	file := filepath.Join(t.TempDir(), "node.yaml")
	if err := c.Write(file); err != nil {
		t.Fatal(err)
	}
	if text, _ := os.ReadFile(file); strings.Contains(string(text), "hunter2") {
		t.Errorf("the file has a password:\n%s", text)
	}
	if again, err := nodeconfig.Read(file); err != nil || !reflect.DeepEqual(again.ZooKeeper.SASL, c.ZooKeeper.SASL) {
		t.Errorf("%+v, %v", again, err)
	}
}

func TestLoginsOfServersAreRead(t *testing.T) {
	const (
		module  = " { org.apache.zookeeper.server.auth.DigestLoginModule required "
		users   = "QuorumServer" + module + `user_zk="a"; };`
		own     = "Own" + module + `username="zk" password="b"; };`
		enabled = "\nquorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true\nquorum.auth.learner.saslLoginContext=Own"
		logsIn  = "\nquorum.auth.learnerRequireSasl=true"
	)
	parse := func(jaas, lines string) (*nodeconfig.Config, error) {
		c, _, err := parseZooCfgText(t, minimalZooCfg+"java.security.auth.login.config="+writeJAAS(t, jaas)+lines, "")
		return c, err
	}
	c, err := parse(users+own, enabled+logsIn)
	if err != nil {
		t.Fatal(err)
	}
	peers := c.ZooKeeper.SASL.Peers
	if user, password := peers.Login(); user != "zk" || password != "b" || peers.Passwords()["zk"] != "a" || !peers.LogsIn || !peers.RequiresLogin {
		t.Errorf("%+v", peers)
	}
	for _, test := range []struct{ jaas, lines, want string }{
		{users + own, enabled, "would not log in itself"},
		{users + own, logsIn, "is not enabled"},
		{own, enabled + logsIn, "has no users"},
		{users, enabled + logsIn, "has no login"},
		{users + "Own { com.sun.security.auth.module.Krb5LoginModule required; };", enabled + logsIn, "Kerberos"},
	} {
		if _, err := parse(test.jaas, test.lines); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %s", err, test.want)
		}
	}
}
