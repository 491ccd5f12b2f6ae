package nodeconfig_test

import (
	"errors"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

const good = `id: 1
cluster: demo
protocol: zab
parameters: {syncLimit: 7, reads: local}
tick: 200ms
data: /tmp/data
peers:
  2: 127.0.0.1:4202
  3: "[::1]:4203"
listen: {peers: 127.0.0.1:4201, clients: 127.0.0.1:4101, admin: 127.0.0.1:4301}
`

func TestConfigIsReadAndWritten(t *testing.T) {
	c, err := nodeconfig.Parse("node.yaml", []byte(good))
	if err != nil {
		t.Fatal(err)
	}
	if c.ID != 1 || c.Tick != 200*time.Millisecond || c.Parameters["syncLimit"] != "7" ||
		!reflect.DeepEqual(c.Nodes(), []protocols.NodeID{1, 2, 3}) || c.Listen.Admin != "127.0.0.1:4301" {
		t.Errorf("%+v", c)
	}
	name := filepath.Join(t.TempDir(), "node.yaml")
	if err := c.Write(name); err != nil {
		t.Fatal(err)
	}
	again, err := nodeconfig.Read(name)
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(again.Peers, c.Peers) || !reflect.DeepEqual(again.Parameters, c.Parameters) || again.Tick != c.Tick {
		t.Errorf("%+v", again)
	}
}

func TestLimitsAreRead(t *testing.T) {
	c, err := nodeconfig.Parse("node.yaml", []byte(good+"limits: {frame: 12MiB, queue: 33554432, mailbox: 2048KiB, backlog: 3MiB, requests: 7, requestBytes: 1GiB, unauthenticated: 3}\n"))
	if err != nil {
		t.Fatal(err)
	}
	want := tcp.Limits{MaxFrameBytes: 12 << 20, MaxQueueBytes: 32 << 20, MaxMailboxBytes: 2 << 20, MaxBacklogBytes: 3 << 20, MaxRequests: 7, MaxRequestBytes: 1 << 30, MaxUnauthenticated: 3}
	if got := c.DriverLimits(); got != want {
		t.Errorf("%+v", got)
	}
	name := filepath.Join(t.TempDir(), "node.yaml")
	if err := c.Write(name); err != nil {
		t.Fatal(err)
	}
	if again, err := nodeconfig.Read(name); err != nil || again.DriverLimits() != want {
		t.Errorf("written and read again: %+v, %v", again, err)
	}
}

// Every error is reported with its position and a hint.
func TestBadConfigs(t *testing.T) {
	for name, test := range map[string]struct{ old, new, place, message, hint string }{
		"an unknown key":    {"protocol: zab", "protocoll: zab", ":3:1", "unknown field", `did you mean "protocol"?`},
		"a wrong type":      {"id: 1", "id: one", ":1:5", "the number of a node", "id: 1"},
		"no such node":      {"id: 1", "id: -1", ":1:5", "the number of a node", "id: 1"},
		"a time of no unit": {"200ms", "200", ":5:7", "a duration with its unit", "tick: 100ms"},
		"a list":            {"syncLimit: 7", "syncLimit: [7]", ":4:25", "expected a string", ""},
		"a port too high":   {"127.0.0.1:4202", "127.0.0.1:70000", ":8:6", `"127.0.0.1:70000" is no address`, "2: 127.0.0.1:4100"},
		"nothing":           {good, "", "", "the file is empty", "quorumlab serve --help"},
		"no YAML":           {"id: 1", "id: [1", "", "", ""},
		"much nesting":      {"id: 1", "id: 1\ntls: " + strings.Repeat("[", 30_000), ":2:22", "more than 16 levels", "serve --help"},
		"much of anything":  {"id: 1", strings.Repeat("#", 70_000) + "\nid: 1", "", "at most 32768 bytes", ""},
		"much of nothing":   {"id: 1", "id: 1\ncluster: |" + strings.Repeat("\r\n", 12_000), ":1002:1", "more than 1000 empty lines", "serve --help"},
		"an alias":          {"id: 1", "id: &one 1", ":1:5", "no anchors and aliases", "serve --help"},
		"no id":             {"id: 1\n", "", "", "needs an id", "id: 1"},
		"a cluster's name":  {"demo", "De Mo", ":2:10", "lower-case", "my-cluster"},
		"no protocol":       {"protocol: zab\n", "", "", "needs a protocol", "zab"},
		"a tick too short":  {"200ms", "2us", ":5:7", "use 1ms to 1m", "100ms"},
		"no data":           {"/tmp/data", `""`, ":6:7", "folder", "data:"},
		"itself as a peer":  {"  2: 127", "  1: 127", ":8:6", "no peer of node 1", "others only"},
		"a peer nowhere":    {"127.0.0.1:4202", "here", ":8:6", `"here" is no address`, "2: 127.0.0.1:4100"},
		"no host":           {"127.0.0.1:4101", "4101", ":10:42", "no address", "clients: 127.0.0.1:4100"},
		"half of TLS":       {"id: 1", "tls: {key: a}\nid: 1", ":1:6", "certificate", "authority"},
		"a log level":       {"id: 1", "log: {level: warning}\nid: 1", ":1:14", `no log level "warning"`, "there are: debug, info, warn, error"},
		"a log format":      {"id: 1", "log: {format: xml}\nid: 1", ":1:15", "no log format", "there are: text, json"},
		"a small frame":     {"id: 1", "limits: {frame: 1MiB}\nid: 1", ":1:17", `limits.frame is "1MiB"`, "frame: use 9MiB to 1024MiB"},
		"no bytes":          {"id: 1", "limits:\n  requestBytes: much\nid: 1", ":2:17", `"much"`, "requestBytes: use 1MiB to"},
		"a negative limit":  {"id: 1", "limits: {requests: -1}\nid: 1", ":1:20", `"-1"`, "requests: use 1 to"},
		"too much":          {"id: 1", "limits: {queue: 9999999999GiB}\nid: 1", ":1:17", "limits.queue", "to 1024MiB"},
		"an unknown limit":  {"id: 1", "limits: {request: 1}\nid: 1", ":1:10", "unknown field", `did you mean "requests"?`},
		"a misplaced key":   {"id: 1", "log: {tick: 1s}\nid: 1", ":1:7", "unknown field", "its place is tick"},
		"an unheard-of key": {"id: 1", "log: {colour: 1}\nid: 1", ":1:7", "unknown field", "there are: level, format"},
		"ZooKeeper's key":   {"data: ", "dataDir: ", ":6:1", `unknown field "dataDir"`, " data, "},
		"an octal number":   {"demo", "0123", ":2:10", "ambiguous", "in quotes"},
		"a peer twice":      {"  2: 127", "  0x2: here:1\n  2: 127", ":8:3", "ambiguous", "in decimal"},
		"a fraction":        {"id: 1", "id: 1\nmembers: [1.7]", ":2:11", "ambiguous", "whole number"},
		"a quoted fraction": {"id: 1", `id: "1.7"`, ":1:5", "ambiguous", "whole number"},
		"infinity as text":  {"demo", ".inf", ":2:10", "ambiguous", "in quotes"},
		"an empty section":  {"id: 1", "tls:\nid: 1", ":1:", "a value is missing", "remove the key"},
		"an empty list":     {"id: 1", "zookeeper: {requireAuth}\nid: 1", ":1:", "a value is missing", "remove the key"},
		"a tab":             {"/tmp/data", "/tmp/a\tb", ":6:", "a tab", "double quotes"},
		"a bad escape":      {"/tmp/data", `"C:\users"`, ":6:7", "invalid escape", "single quotes"},
		"after a tab":       {" /tmp/data", "\t\"/tmp/p\n  q\\xZZr\"", ":6:", "invalid escape", "single quotes"},
		"after a lone CR":   {"id: 1", "#\rhttp: {login: \"u:p\\usersX\"}\nid: 1", ":2:", "invalid escape", "single quotes"},
		"Latin-1":           {"/tmp/data", "/tmp/\xe9", "", "not in UTF-8", "iconv"},
		"a directive":       {"id: 1", "%awaitRestore: true\n---\nid: 1", ":1:1", "directives", "remove the line"},
		"no list":           {"id: 1", "id: 1\nmembers: 1", ":2:10", "sequence is expected", "in brackets"},
		"a number as a key": {"id: 1", "http: {disableRestore: true, 2: x}\nid: 1", ":1:30", `unknown field "2"`, "there are: "},
		"null as a key":     {"id: 1", "id: 1\nnull: x", ":2:1", `unknown field "null"`, "there are: id, "},
		"a tag":             {"id: 1", "id: 1\nmembers: !!str x", ":2:10", "no tags", "in quotes"},
		"an explicit key":   {"id: 1", "? id\n: 1", ":1:1", "explicit keys", "in quotes"},
		"two documents":     {"id: 1", "---\nid: 1\n---\nlog: {}", ":4:1", "a second document", "remove the line"},
		"a file of Windows": {"id: 1", "\ufeff# one\r\n# two\r\nid: one\r", ":3:5", "the number of a node", "id: 1"},
		"a port of nothing": {"127.0.0.1:4301", "127.0.0.1:", ":10:65", "no address", "admin:"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := nodeconfig.Parse("node.yaml", []byte(strings.Replace(good, test.old, test.new, 1)))
			problem, ok := errors.AsType[*nodeconfig.Problem](err)
			if !ok {
				t.Fatalf("no problem, but %v", err)
			}
			for _, want := range []string{"node.yaml" + test.place, test.message, test.hint} {
				if !strings.Contains(problem.Error(), want) {
					t.Errorf("%v\ndoes not say %q", problem, want)
				}
			}
		})
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(good))
	f.Add([]byte("id: 1\ncluster: a\n"))
	f.Fuzz(func(t *testing.T, source []byte) {
		c, err := nodeconfig.Parse("node.yaml", source)
		if err != nil && err.Error() == "" || err == nil && c.ID == 0 {
			t.Fatalf("%v, %+v", err, c)
		}
	})
}

// TestNestingWithoutBrackets: it is refused before the parser has spent memory on it.
func TestNestingWithoutBrackets(t *testing.T) {
	for level, want := range map[string]string{"- ": "levels of nesting", "? ": "explicit keys"} {
		_, err := nodeconfig.Parse("node.yaml", []byte("id:\n"+strings.Repeat(level, 100)))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", level, err)
		}
	}
}

func TestWriteKeepsOrRefusesEveryText(t *testing.T) {
	for text, mustWork := range map[string]bool{
		"0123": true, "1e3": true, "!x": true, "---": true, "a: b": true, "null": true, `C:\users`: true, "a b#c": true, "é": true,
		"? x": false, ".inf": false, "a\tb": false, "a\r\nb": false, "\n": false,
	} {
		c, err := nodeconfig.Parse("node.yaml", []byte(good))
		if err != nil {
			t.Fatal(err)
		}
		c.Data = text
		name := filepath.Join(t.TempDir(), "node.yaml")
		if err := c.Write(name); err != nil {
			if mustWork {
				t.Errorf("%q: %v", text, err)
			}
		} else if again, err := nodeconfig.Read(name); err != nil || again.Data != text {
			t.Errorf("%q is read again as %+v, %v", text, again, err)
		}
	}
}

func TestBackslashBesideAQuotedText(t *testing.T) {
	for _, space := range []string{" ", "\t"} {
		c, err := nodeconfig.Parse("node.yaml", []byte(strings.Replace(good, "/tmp/data", `"/tmp/\u00e9"`+space+`# not C:\users`, 1)))
		if err != nil || c.Data != "/tmp/é" {
			t.Errorf("with %q: %+v, %v", space, c, err)
		}
	}
}
