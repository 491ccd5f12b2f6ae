// Package foreign describes servers that the lab tests from outside, such as Apache ZooKeeper and etcd, and runs their
// client programs. Package cluster plays scenarios on them. README.md is the guide.
package foreign

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"quorumlab/checker/history/workloads"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/spec"
)

// Server is the content of a file that says how to run one node of a server. Its commands are for sh. They and the
// files are templates, which get a Context.
type Server struct {
	// Name names the server in reports.
	Name string `yaml:"name" jsonschema:"required"`
	// Settings holds values for the templates and the client, which --setting can change.
	Settings map[string]string `yaml:"settings,omitempty"`
	// Files holds the files that are written into a node's folder before each start, by their paths.
	Files map[string]string `yaml:"files,omitempty"`
	// Start runs a node in the foreground. It starts in the node's folder, and must keep its data in the subfolder data.
	Start string `yaml:"start" jsonschema:"required"`
	// Port is the TCP port at which a node serves clients.
	Port int `yaml:"port" jsonschema:"required" above0:"a port"`
	// Setup is repeated for the first node until it succeeds, before the clients start. Default: none.
	Setup string `yaml:"setup,omitempty"`
	// Client is ZooKeeper, or the command that runs a client which speaks Maelstrom's protocol.
	Client string `yaml:"client" jsonschema:"required"`
	// Workload is one of Workloads. Default: register.
	Workload string `yaml:"workload,omitempty"`
	// Leader succeeds if the node leads. Without it, faults cannot aim at the leader, unless the client is ZooKeeper.
	Leader string `yaml:"leader,omitempty"`
	// Add makes the node a member, before it starts with an empty disk. It is repeated until it succeeds.
	Add string `yaml:"add,omitempty"`
	// Remove ends the node's membership, before it is killed. It is repeated until it succeeds.
	Remove string `yaml:"remove,omitempty"`
	// MayExit restarts a node that ends by itself, as a service manager would. Default false: that violates no-failure.
	MayExit bool `yaml:"may-exit,omitempty"`
	// Set changes the workload's scenario, as the flag --set does.
	Set []string `yaml:"set,omitempty"`

	// folder is the absolute path of the folder with the server's file.
	folder    string
	isBuiltin bool
}

// ZooKeeper is the value of Server.Client for the built-in client of ZooKeeper's protocol.
const ZooKeeper = "zookeeper"

// These are the workloads that are not Maelstrom's.
const (
	// Register reads, writes and compares keys. For a client program it is Maelstrom's lin-kv.
	Register = "register"
	// Lock takes turns with a lock of ZooKeeper's, and uses its fencing tokens.
	Lock = "lock"
	// API sends random requests from ZooKeeper's whole API, and compares the answers with a model.
	API = "api"
)

// These are the values of the setting "reads", which says how the built-in client reads a key.
const (
	// LocalReads asks only the client's server.
	LocalReads = "local"
	// SyncReads sends a sync first. It is the default.
	SyncReads = "sync"
	// ConfirmedReads confirms each read by a write that checks the znode's version.
	ConfirmedReads = "confirmed"
)

//go:embed servers workloads
var builtinFiles embed.FS

// Builtins returns the names of the built-in files.
func Builtins() (names []string) {
	files, _ := fs.Glob(builtinFiles, "servers/*.yaml") // The pattern is valid.
	for _, file := range files {
		names = append(names, strings.TrimSuffix(path.Base(file), ".yaml"))
	}
	return names
}

// Selection holds what a user changes in a server's file.
type Selection struct {
	// Workload, if not "", replaces Server.Workload.
	Workload string
	// Settings holds texts of the form NAME=VALUE.
	Settings []string
}

// Open returns the server in the named file, or else the built-in one of that name, which needs a call of Install.
func Open(name string, selection Selection) (*Server, error) {
	text, err := os.ReadFile(name)
	folder, _ := filepath.Abs(filepath.Dir(name)) // If this fails, so has the reading.
	if info, _ := os.Stat(name); slices.Contains(Builtins(), name) && (info == nil || info.IsDir() || info.Mode()&0o111 != 0) {
		text, err = builtinFiles.ReadFile("servers/" + name + ".yaml")
		folder = ""
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no file %s\n  hint: the built-in servers are %s", name, strings.Join(Builtins(), ", "))
	} else if err != nil {
		return nil, err
	}
	s, err := spec.Decode[Server](name, text)
	if err != nil {
		return nil, err
	}
	s.folder, s.isBuiltin, s.Workload = folder, folder == "", cmp.Or(selection.Workload, s.Workload, Register)
	if s.Settings == nil {
		s.Settings = map[string]string{}
	}
	if s.Client == ZooKeeper {
		s.Settings["reads"] = cmp.Or(s.Settings["reads"], SyncReads)
	}
	for _, setting := range selection.Settings {
		key, value, hasValue := strings.Cut(setting, "=")
		if !hasValue {
			return nil, fmt.Errorf("the setting %q has no value\n  hint: write NAME=VALUE", setting)
		} else if _, isKnown := s.Settings[key]; !isKnown {
			return nil, fmt.Errorf("%s has no setting %q; %s", name, key, hint.For(key, slices.Sorted(maps.Keys(s.Settings))))
		}
		s.Settings[key] = value
	}
	if err := cmp.Or(s.validate(), s.validateTemplates()); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return &s, nil
}

// validate returns an error for a value that is missing or cannot be obeyed.
func (s *Server) validate() error {
	switch reads := []string{LocalReads, SyncReads, ConfirmedReads}; {
	case s.Name == "" || s.Start == "" || s.Client == "" || s.Port == 0:
		return errors.New("the keys name, start, port and client are required")
	case s.Port > 65535:
		return fmt.Errorf("there is no port %d", s.Port)
	case !slices.Contains(s.Workloads(), s.Workload):
		return fmt.Errorf("its client has no workload %q; %s", s.Workload, hint.For(s.Workload, s.Workloads()))
	case s.Client == ZooKeeper && !slices.Contains(reads, s.Settings["reads"]):
		return fmt.Errorf("the setting reads is %q; %s", s.Settings["reads"], hint.For(s.Settings["reads"], reads))
	case (s.Add == "") != (s.Remove == ""):
		return errors.New("the keys add and remove need each other")
	}
	for name := range s.Files {
		if !filepath.IsLocal(name) {
			return fmt.Errorf("the file %s is outside the node's folder", name)
		}
	}
	return nil
}

// Workloads returns the workloads that the server's client can have. Kafka's needs a client that the lab keeps offsets for.
func (s *Server) Workloads() []string {
	if s.Client == ZooKeeper {
		return []string{Register, Lock, API}
	}
	return append([]string{Register}, slices.DeleteFunc(workloads.Names(), func(name string) bool { return name == "kafka" })...)
}

// KnowsLeader reports whether the lab can find out which node leads.
func (s *Server) KnowsLeader() bool { return s.Leader != "" || s.Client == ZooKeeper }

// Install copies the built-in files into a folder if the server is one of them, so that its client can run, and a user
// can start from them.
func (s *Server) Install(folder string) error {
	if !s.isBuiltin {
		return nil
	}
	s.folder = folder
	files, _ := fs.Sub(builtinFiles, "servers") // The path is valid.
	if err := os.CopyFS(folder, files); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// Scenario returns the text of the scenario for the server's workload, and the overrides that fit it to the server.
func (s *Server) Scenario() (text string, overrides []string) {
	name := s.Workload
	if overrides = []string{"title=" + fmt.Sprintf("%q", s.Name)}; s.Client != ZooKeeper {
		name = "program"
		if s.Workload != Register && s.Workload != workloads.Registers {
			overrides = append(overrides, "protocol.workload="+s.Workload, "workload.random=[{rate: 5/s, keys: 5}]", "expect.all={}")
		}
	}
	content, _ := builtinFiles.ReadFile("workloads/" + name + ".yaml") // The workload is valid.
	return string(content), append(overrides, s.Set...)
}
