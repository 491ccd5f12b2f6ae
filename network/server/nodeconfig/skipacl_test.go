package nodeconfig_test

import (
	"strings"
	"testing"

	"quorumlab/network/server/nodeconfig"
)

func TestSkipACL(t *testing.T) {
	for line, want := range map[string]bool{"skipACL=yes": true, "zookeeper.skipACL = yes ": true, "skipACL=no": false, "skipACL=False": false} {
		if c, _, err := parseZooCfgText(t, minimalZooCfg+line, ""); err != nil || c.ZooKeeper.SkipACL != want {
			t.Errorf("%s: %+v, %v", line, c, err)
		}
	}
	for _, line := range []string{"skipACL=true", "zookeeper.skipACL=YES"} {
		if c, _, err := parseZooCfgText(t, minimalZooCfg+line, ""); err != nil || c.ZooKeeper.SkipACL || c.ZooCfg.Settings[2].Support != nodeconfig.Unsupported {
			t.Errorf("%s must keep the ACLs, with a warning: %+v, %v", line, c, err)
		}
	}
	_, _, err := parseZooCfgText(t, minimalZooCfg+"skipACL=yes\nquorumlab.http.rootACL=true", "")
	if got := refusals(t, err); len(got) != 1 || !strings.HasPrefix(got[0], "zoo.cfg:3:") {
		t.Errorf("with rootACL: %q", got)
	}
}
