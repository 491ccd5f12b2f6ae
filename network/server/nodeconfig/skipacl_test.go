package nodeconfig_test

import (
	"strings"
	"testing"
)

func TestSkipACL(t *testing.T) {
	for line, want := range map[string]bool{"skipACL=yes": true, "zookeeper.skipACL = yes ": true, "skipACL=no": false, "skipACL=False": false} {
		if c, _, err := parseZooCfgText(t, minimalZooCfg+line, ""); err != nil || c.ZooKeeper.SkipACL != want {
			t.Errorf("%s: %+v, %v", line, c, err)
		}
	}
	for _, lines := range []string{"skipACL=YES", "skipACL=yes\nquorumlab.http.rootACL=true"} {
		_, _, err := parseZooCfgText(t, minimalZooCfg+lines, "")
		if got := refusals(t, err); len(got) != 1 || !strings.HasPrefix(got[0], "zoo.cfg:3:") {
			t.Errorf("%s: %q", lines, got)
		}
	}
}
