package nodeconfig_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/protocols"
)

func TestSettingsAreReadAsZooKeeperWouldBeforeAnExport(t *testing.T) {
	const base = "dataDir=DIR\nclientPort=2181\n"
	const alone = base + "standaloneEnabled=false\nserver.1=127.0.0.1:2888:3888\n"
	jaas := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(jaas, []byte(`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="secret"; };`), 0o600); err != nil {
		t.Fatal(err)
	}
	const provider = base + "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
	for _, c := range []struct {
		name, config, flags string
		znodeBytes          int
		want                string
	}{
		{name: "standalone", config: base, want: "<nil>"},
		{name: "ensemble of one", config: alone + "initLimit=5\nsyncLimit=2", want: "<nil>"},
		{name: "no limits", config: alone, want: "initLimit=10"},
		{name: "limit in a flag", config: alone + "initLimit=5", flags: "-Dzookeeper.syncLimit=2", want: "syncLimit"},
		{name: "prefix in the file", config: "zookeeper." + base, want: "dataDir in place of zookeeper.dataDir"},
		{name: "passwords in FIPS mode", config: provider, flags: "-Djava.security.auth.login.config=" + jaas, want: "fips-mode=false"},
		{name: "passwords", config: provider + "fips-mode=false", flags: "-Djava.security.auth.login.config=" + jaas, want: "<nil>"},
		{name: "buffer in the file", config: base + "jute.maxbuffer=4000000", znodeBytes: 3e6, want: "-Djute.maxbuffer"},
		{name: "buffer in a flag", config: base, flags: "-Djute.maxbuffer=4000000", znodeBytes: 3e6, want: "<nil>"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv("SERVER_JVMFLAGS", c.flags)
			config, _, err := parseZooCfgText(t, c.config, "1")
			if err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprint(config.CheckForZooKeeper([]protocols.NodeID{1}, false, c.znodeBytes)); !strings.Contains(got, c.want) {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
