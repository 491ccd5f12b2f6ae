package server

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"quorumlab/network/privatefile"
	"quorumlab/network/server/internal/capacity"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// startPlan holds the results of the checks that precede the start of a node.
type startPlan struct {
	// parameters holds the value of every parameter of the protocol.
	parameters map[string]string
	// hasLog is true if the node has run before, so that its data folder already holds a
	// write-ahead log.
	hasLog bool
	// awaitsRestore is true if the node accepts no clients until a backup has been restored.
	awaitsRestore bool
	// takeover is the node's copy of ZooKeeper's data, or nil if there is none to take over.
	takeover *takeover
	// zooKeeperRuns, if not nil, says why that copy could not be read yet.
	zooKeeperRuns error
	// foundFiles describes ZooKeeper's files if the node has found some, and has yet to join an ensemble. Otherwise it is nil.
	foundFiles *foundFiles
	// badCertificate, if not nil, says why a port's certificate will be refused. The node starts all the same, because its other
	// ports work, and it can load a better one while it runs.
	badCertificate error
}

// preflight validates the configuration as far as it can without opening a port or changing a file.
// It is used both to start a node and to merely check its configuration, so both reject the same
// mistakes in the same way.
func (s *server) preflight() (p startPlan, err error) {
	c := s.config
	if s.mutant.Protocol != "" && s.mutant.Protocol != s.protocol.Name {
		return p, fmt.Errorf("the mutant %s belongs to the protocol %s, not to %s", s.mutant.Name, s.mutant.Protocol, s.protocol.Name)
	}
	if err := c.CheckFlags(); err != nil {
		return p, err
	}
	if p.parameters, err = Parameters(s.protocol, c); err != nil {
		return p, err
	}
	if s.machine, err = s.chooseMachine(p.parameters); err != nil {
		return p, err
	}
	if err := s.loadStores(&p); err != nil {
		return p, err
	}
	if s.kerberos, err = loadKerberos(c); err != nil {
		return p, err
	}
	if s.connectionLimits, err = tcp.DivideDescriptors(tcp.MaxOpenFiles(), len(c.Peers), c.DriverLimits()); err != nil {
		return p, fmt.Errorf("%w\n  hint: raise the limit with ulimit -n, or with LimitNOFILE in a systemd unit", err)
	}
	if err := cmp.Or(checkListeners(c), s.checkReconfiguredVoters()); err != nil {
		return p, err
	}
	if err := checkWritable(c.ZooKeeper.Audit); err != nil {
		problem := c.ErrorAt("$.zookeeper.audit", "the user that runs the node must be able to write there", "the audit log cannot be written: %v", err)
		if errors.Is(err, syscall.ENOTDIR) {
			return p, problem
		}
		return p, failure(problem) // Its disk may be read-only after an error, or not mounted yet.
	}
	if err := cmp.Or(checkOwnFolder(c.Data), checkOwnFolder(cmp.Or(c.DataLog, c.Data))); err != nil {
		return p, failure(fmt.Errorf("the disk cannot be used: %w", err))
	}
	p.hasLog, err = s.checkDisk(p.parameters)
	if errors.Is(err, wal.ErrLogMisplaced) {
		return p, err
	}
	if err = cmp.Or(err, checkWritable(c.Data), checkWritable(c.DataLog)); err != nil {
		return p, failure(fmt.Errorf("the disk cannot be used: %w", err))
	}
	if err := s.checkPeers(c); err != nil {
		return p, err
	}
	_, err = os.Stat(s.awaitsRestoreFile())
	p.awaitsRestore = err == nil || c.AwaitRestore && !p.hasLog
	err = s.planTakeover(&p)
	return p, err
}

// checkDisk reports whether the node's folders have a log, and returns an error if it is another node's.
func (s *server) checkDisk(parameters map[string]string) (hasLog bool, err error) {
	c := s.config
	check := func() (bool, error) {
		options, err := s.diskOptions(parameters)
		if err != nil {
			return false, err
		}
		return wal.New(c.Data, options).Check()
	}
	if hasLog, err = check(); err == nil || c.ZooCfg == nil || len(c.Peers) > 0 {
		return hasLog, err
	}
	// Earlier versions made every standalone server node 1, whatever its myid said.
	id := c.ID
	c.ID = 1
	if hasLog, errAsFirst := check(); errAsFirst == nil {
		return hasLog, nil
	}
	c.ID = id
	return hasLog, err
}

// checkPeers returns an error if the node cannot run with the peers of c in the cluster that its disk records.
// The start would fail too, but only after it has opened the log and, in a reload, stopped the running node.
func (s *server) checkPeers(c *nodeconfig.Config) error {
	parameters, err := Parameters(s.protocol, c)
	if err != nil {
		return err
	}
	options, err := s.diskOptions(parameters)
	if err != nil {
		return err
	}
	record, err := wal.New(c.Data, options).ReadLabel()
	if err != nil {
		return failure(fmt.Errorf("the disk cannot be used: %w", err))
	}
	label, _ := record.(bootstrap.Label)
	trial := s.describeIncarnation(parameters)
	trial.Members = protocols.Config{Nodes: c.Nodes(), Members: c.Members}.Voters()
	if label.Complete {
		trial.Members = label.Members()
	}
	if !s.protocol.SupportsLearners {
		if err := bootstrap.CheckFixedNodes(c.Nodes(), trial.Members); err != nil {
			return c.ErrorAt("$.peers", "remove that node from the configuration", "%v", err)
		}
		return nil
	}
	nodes := slices.Concat(label.Nodes, trial.Members, c.Nodes())
	slices.Sort(nodes)
	trial.Nodes = slices.Compact(nodes)
	_, err = s.newNode(trial)
	return err
}

// checkOwnFolder returns an error if another user may have put files into the folder. Its absence and other
// problems are left to the code that uses it.
func checkOwnFolder(folder string) error {
	err := privatefile.CheckFolder(folder)
	if errors.Is(err, privatefile.ErrForeign) || errors.Is(err, privatefile.ErrShared) {
		return err
	}
	return nil
}

// checkWritable returns an error unless this process can write to the given file or folder, or can
// create it. An empty path is not an error.
func checkWritable(path string) error {
	for path != "" {
		if _, err := privatefile.Resolve(path); errors.Is(err, privatefile.ErrForeign) {
			return err
		}
		err := checkWriteAccess(path)
		if err == nil {
			return nil
		}
		if !errors.Is(err, fs.ErrNotExist) || filepath.Dir(path) == path {
			return fmt.Errorf("%s: %w\n  hint: the user that runs the node must be able to write to the folder and to all that is in it", path, err)
		}
		path = filepath.Dir(path)
	}
	return nil
}

// checkListeners returns an error if two listeners would need the same address.
func checkListeners(c *nodeconfig.Config) error {
	clients := c.Listen.Clients
	if !nodeconfig.IsZooKeeper(c.Protocol) {
		clients = httpAddress(clients)
	}
	addresses := map[string]string{
		"$.listen.peers": tcp.SplitAddresses(c.Listen.Peers)[0], "$.listen.clients": clients, "$.listen.admin": httpAddress(c.Listen.Admin), "$.zookeeper.secure": c.ZooKeeper.Secure,
		"$.listen.metrics": httpAddress(c.Listen.Metrics),
	}
	isWildcard := func(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
	paths := slices.Sorted(maps.Keys(addresses))
	for i, path := range paths {
		host, port, _ := net.SplitHostPort(addresses[path])
		for _, other := range paths[i+1:] {
			otherHost, otherPort, _ := net.SplitHostPort(addresses[other])
			if port != "" && port != "0" && port == otherPort && (host == otherHost || isWildcard(host) || isWildcard(otherHost)) {
				return c.ErrorAt(path, "give each listener a port of its own", "the port %s is used twice", port)
			}
		}
	}
	return nil
}

// Parameters returns the value of every parameter of protocol, as a server with config would use
// it. A value comes from config if it is set there, else from protocol.ServerDefaults, else from
// the parameter's own default. The error is a *nodeconfig.Problem if config names another protocol,
// if the protocol cannot run on a real cluster, or if a parameter is unknown or invalid.
func Parameters(protocol protocols.Protocol, config *nodeconfig.Config) (map[string]string, error) {
	switch {
	case config.Protocol != protocol.Name:
		return nil, config.ErrorAt("$.protocol", "protocol: "+protocol.Name, "this program does not run the protocol %q", config.Protocol)
	case protocol.LabOnly != "":
		return nil, config.ErrorAt("$.protocol", "", "the protocol %q cannot be served: %s", config.Protocol, protocol.LabOnly)
	}
	values := map[string]string{}
	maps.Copy(values, protocol.ServerDefaults)
	if nodeconfig.IsZooKeeper(config.Protocol) {
		values["servers"] = config.Servers()
		maps.Copy(values, memoryParameters(config, availableMemory()))
	}
	if config.ZooCfg != nil && config.Parameters["reconfigure"] == "yes" && protocol.SupportsNewNodes {
		values["addServers"] = "yes"
	}
	for _, name := range slices.Sorted(maps.Keys(config.Parameters)) {
		values[name] = config.Parameters[name]
		if _, err := protocols.ParameterValues(protocol, values); err != nil {
			return nil, config.ErrorAt("$.parameters."+name, "", "%v", err)
		}
	}
	if budget, err := strconv.Atoi(values["requestBudget"]); err == nil && budget == 0 {
		return nil, config.ErrorAt("$.parameters.requestBudget", "requestBudget: 1000000", "only a simulation can do without a budget; a server needs a positive one")
	}
	if quota, err := strconv.Atoi(values["treeQuota"]); err == nil && 0 < quota && quota < capacity.QuotaMin {
		return nil, config.ErrorAt("$.parameters.treeQuota", "it is in bytes, such as 2000000000", "the tree's quota must be at least 1 MiB, or 0 for none")
	}
	return protocols.ParameterValues(protocol, values)
}

// parameterPath returns the YAML path of the protocol parameter that caused err, an error from
// constructing a node. If the error blames no parameter that the configuration sets, it returns the
// path of the whole section of parameters.
func parameterPath(config *nodeconfig.Config, err error) string {
	if invalid, ok := errors.AsType[*protocols.ParameterError](err); ok {
		for _, name := range append([]string{invalid.Name}, invalid.With...) {
			if _, configured := config.Parameters[name]; configured {
				return "$.parameters." + name
			}
		}
	}
	return "$.parameters"
}
