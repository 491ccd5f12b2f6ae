package foreign_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols/kv"
	"quorumlab/scenarios/cluster/foreign"
)

func TestBadFiles(t *testing.T) {
	const good = "name: x\nstart: run\nport: 1\nclient: talk\n"
	for text, want := range map[string]string{
		"name: x":                              "start",
		good + "ledaer: x":                     `did you mean "leader"`,
		good + "add: x":                        "need each other",
		good + "workload: api":                 `no workload "api"`,
		good + "setup: '{{.Hots}}'":            "a template has .ID",
		good + "setup: '{{.Settings.absent}}'": "absent",
		good + "files: {../x: y}":              "outside the node's folder",
	} {
		file := filepath.Join(t.TempDir(), "server.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := foreign.Open(file, foreign.Selection{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// A write counts as certainly failed only if the client program has said so, or has never got it.
func TestOutcomesOfAWrite(t *testing.T) {
	reply := func(fields string) string { return `read line; echo '{"body":{` + fields + `}}'; ` }
	ready := reply(`"type":"init_ok","in_reply_to":1`)
	for _, c := range []struct {
		program                       string
		isOK, isUnknown, isMisbehaved bool
	}{
		{program: ready + reply(`"type":"write_ok","in_reply_to":2`), isOK: true},
		{program: ready + reply(`"type":"error","code":11,"in_reply_to":2`)},
		{program: "exit 1"},
		{program: ready + reply(`"type":"error","code":13,"in_reply_to":2`), isUnknown: true},
		{program: ready + reply(`"type":"error","code":1234,"in_reply_to":2`), isUnknown: true},
		{program: ready + "read line", isUnknown: true},
		{program: ready + reply(`"type":"write_ok","in_reply_to":1`), isUnknown: true, isMisbehaved: true},
		{program: "echo hello", isMisbehaved: true},
	} {
		client := &foreign.Client{Name: "c", Node: "n", Command: c.program, Init: map[string]any{}, Log: filepath.Join(t.TempDir(), "log"), Start: (*exec.Cmd).Start}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		_, err := client.Do(ctx, kv.Command{Op: kv.Put, Key: "1", Value: "2"})
		cancel()
		if client.Close(); (err == nil) != c.isOK || errors.Is(err, tcp.ErrUnknown) != c.isUnknown || errors.Is(err, foreign.ErrMisbehaves) != c.isMisbehaved {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
