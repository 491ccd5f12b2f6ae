package server

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols"
)

func TestCheckAndRunRejectTheSameMistakes(t *testing.T) {
	const missingTLS = "tls: {certificate: DIR/none, key: DIR/none, authority: DIR/none}"
	for _, test := range []struct {
		settings, from, to, file, want string
		isFailure                      bool
	}{
		{from: "127.0.0.1:3", to: ":2", want: "used twice"},
		{from: "127.0.0.1:3", to: "0.0.0.0:1", want: "used twice"},
		{from: "127.0.0.1:1", to: ":2", want: "used twice"},
		{from: "protocol: zookeeper", to: "protocol: raft", want: "does not run"},
		{settings: "parameters: {unknown: 1}", want: "unknown"},
		{settings: missingTLS, want: "PEM"},
		{settings: "zookeeper: {" + missingTLS + "}", want: "PEM"},
		{settings: "zookeeper: {audit: DIR/file/audit}", file: "file", want: "audit log"},
		{settings: "dataLog: DIR/file/log", file: "file", want: "cannot be used", isFailure: true},
		{file: "1/version-2/snapshot.1", want: "cannot be taken over"},
		{file: "1/version-2", want: "cannot be read", isFailure: true},
		{settings: "dataLog: DIR/log", file: "log/version-2/log.1", want: "cannot be taken over", isFailure: true},
	} {
		withCluster(t, func(c *testCluster) {
			s := c.add(1, "zookeeper", test.settings)
			if s.edit(test.from, test.to); test.file != "" {
				c.createFile(test.file)
			}
			c.wantText(Check(io.Discard, s.protocol, s.config()), test.want)
			err := s.start().wait()
			c.wantText(err, test.want)
			if _, isFailure := errors.AsType[*FailureError](err); isFailure != test.isFailure {
				c.Errorf("whether a restart may help is %v after: %v", isFailure, err)
			}
		})
	}
}

func (c *testCluster) createFile(name string) {
	name = filepath.Join(c.dir, name)
	c.must(errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, nil, 0o600)))
}

// addFixedParameter gives the protocol a parameter on which its safety depends.
func (s *testServer) addFixedParameter(value string) *testServer {
	s.protocol.Parameters = append(slices.Clone(s.protocol.Parameters), protocols.Parameter{Name: "fixed", Default: value, Fixed: true})
	return s
}

func TestFoldersToWhichAllCanWriteAreRefused(t *testing.T) {
	for _, folder := range []string{"1", "1/version-2"} {
		withCluster(t, func(c *testCluster) {
			s := c.add(1, "zookeeper", "")
			c.createFile("1/version-2/snapshot.1")
			c.must(os.Chmod(filepath.Join(c.dir, folder), 0o777|os.ModeSticky))
			c.wantText(Check(io.Discard, s.protocol, s.config()), folder+" is a folder to which all users can write")
		})
	}
}

func TestDataFoldersBelongToOneNode(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "raft", "dataLog: DIR/log")
		var report strings.Builder
		c.must(Check(&report, s.protocol, s.config()))
		c.must(errors.Join(os.Mkdir(s.data, 0o755), os.Mkdir(c.dir+"/log", 0o750)))
		c.must(Check(&report, s.protocol, s.start().config()))
		c.wantText(&report, "which is new", "has this node's data")
		c.must(s.stop())
		for _, dir := range []string{s.data, c.dir + "/log"} {
			entries, _ := os.ReadDir(dir)
			if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 || len(entries) == 0 {
				c.Errorf("%s is unused or not private", dir)
			}
		}
		for from, to := range map[string]string{"id: 1": "id: 2", "cluster: test": "cluster: other"} {
			s.edit(from, to)
			s.start().wantFailure("cannot be used")
			s.edit(to, from)
		}
		s.addFixedParameter("1").start().wantFailure("fixed=1")
	})
}

func TestWrongFirstStartNeedsOnlyACorrectedFile(t *testing.T) {
	for _, settings := range []string{"", "dataLog: DIR/log"} {
		withCluster(t, func(c *testCluster) {
			c.add(1, "raft", "", 2).start()
			c.must(c.add(2, "zookeeper", settings, 1).start().stop())
			label := filepath.Join(c.dir, "2", "label")
			provisional, err := os.ReadFile(label)
			c.must(err)
			s := c.add(2, "raft", settings, 1).start()
			s.want("GET /healthz", "200 OK")
			c.must(s.stop())

			c.must(errors.Join(os.WriteFile(label, provisional, 0o600), os.Remove(label+"-copy")))
			s.start().wantFailure("belongs to") // A log with data is kept, whatever the label says.
		})
	}
}

func TestPeersMustAgreeOnFixedParametersAndTLS(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		c.add(1, "raft", "", 2).addFixedParameter("1").start()
		for _, test := range []struct{ value, settings, want string }{{"2", "", "503"}, {"1", c.writeTLSFiles(2), "503"}, {"1", "", "200 OK"}} {
			s := c.add(2, "raft", test.settings, 1).addFixedParameter(test.value).start()
			s.want("GET /healthz", test.want)
			c.must(errors.Join(s.stop(), os.RemoveAll(s.data)))
		}
	})
}

func TestConfiguredParametersOverrideServerDefaults(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		defaults := map[string]string{"fixed": "2"}
		for _, test := range [][2]string{{"parameters: {fixed: 3}", "3"}, {"", "2"}} {
			s := c.add(1, "raft", test[0]).addFixedParameter("1")
			s.protocol.ServerDefaults = defaults
			values, err := Parameters(s.protocol, s.config())
			c.must(err)
			c.wantText(values["fixed"], test[1])
		}
	})
}

func TestServerNeedsABudget(t *testing.T) {
	withCluster(t, func(c *testCluster) {
		s := c.add(1, "zookeeper", "parameters: {requestBudget: 0}")
		if _, err := Parameters(s.protocol, s.config()); err == nil || !strings.Contains(err.Error(), "budget") {
			t.Errorf("got %v", err)
		}
	})
}

func TestHTTPAccessFollowsTheConfiguration(t *testing.T) {
	const superuser = `superDigest: "super:D/InIHSb7yEEbrWz8b9l71RjZJU="` // The password is "test".
	for _, test := range []struct{ protocol, host, settings, login, line, want string }{
		{"raft", "", "", "", "GET /backup", "200 OK"},
		{"raft", "0.0.0.0", "", "", "GET /backup", "401"},
		{"raft", "", `http: {login: "a:b"}`, "", "POST /v1/command", "401"},
		{"raft", "", `http: {login: "a:b"}`, "a:b", "GET /backup", "200 OK"},
		{"raft", "", "http: {disableBackup: true}", "", "GET /backup", "403"},
		{"raft", "", "http: {disableRestore: true}", "", "PUT /backup", "403"},
		{"raft", "", "http: {disableMembers: true}", "", "PUT /members", "403"},
		{"zookeeper", "", "zookeeper: {requireAuth: [digest]}", "", "GET /backup", "401"},
		{"zookeeper", "0.0.0.0", "", "", "GET /commands/ruok", "200 OK"},
		{"zookeeper", "0.0.0.0", "zookeeper: {" + superuser + "}", "super:test", "GET /backup", "200 OK"},
		{"zookeeper", "0.0.0.0", "http: {rootACL: true}", "super:test", "GET /backup", "401"},
	} {
		withCluster(t, func(c *testCluster) {
			s := c.add(1, test.protocol, test.settings)
			if s.edit(s.address(adminPort), test.host+":3"); test.host != "" {
				s.host = test.host
			}
			s.login = cmp.Or(test.login, noLogin)
			s.start().want(test.line, test.want)
		})
	}
}
