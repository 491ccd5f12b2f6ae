package nodeconfig_test

import (
	"strings"
	"testing"

	"quorumlab/protocols/zookeeper"
)

func TestDynamicFiles(t *testing.T) {
	const own, other = "server.1=0.0.0.0:2888:3888:participant\n", "server.2=zoo2:2888:3888:participant\n"
	for published, want := range map[string]string{
		"server.1=zoo1:2888:3888,server.2=zoo2:2888:3888":                         "",
		"server.1=zoo1:2888:3888,server.2=0.0.0.0:2888:3888":                      "",
		"server.1=zoo1:2888:3888;2181,server.2=127.0.0.1:2888:3888":               "",
		"server.1=zoo1:2888:3888,server.2=zoo2:2888:3888,server.3=zoo3:2888:3888": own + other + "server.3=zoo3:2888:3888:participant\n",
		"server.1=zoo1:2888:3888,server.2=moved:2888:3888":                        own + "server.2=moved:2888:3888:participant\n",
		"server.2=zoo2:2888:3888":                                                 "server.1=0.0.0.0:2888:3888:observer\n" + other,
	} {
		c, dir, err := parseZooCfgText(t, "dataDir=DIR\n"+own+"# a comment\n"+other+"clientPort=2181\n", "1")
		if err != nil {
			t.Fatal(err)
		}
		servers, _ := zookeeper.ParseSpecs(published)
		dynamic, static, err := c.DynamicFiles(servers, 0x1a)
		if err != nil || dynamic.Content != want {
			t.Errorf("%s: %q, %v; want %q", published, dynamic.Content, err, want)
		}
		wantStatic := "dataDir=DIR\n# a comment\nclientPort=2181\ndynamicConfigFile=DIR/zoo.cfg.dynamic.1a\n"
		if want != "" && strings.ReplaceAll(static.Content, dir, "DIR") != wantStatic {
			t.Errorf("%s: the zoo.cfg is %q", published, static.Content)
		}
	}
}
