package server

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/wal"
)

// rejectZooKeeperData returns an error if the node has no data of its own, but its folders hold
// data files of Apache ZooKeeper. The node would start with an empty tree of znodes, which to its
// clients would look like the loss of all data.
func (s *server) rejectZooKeeperData() error {
	c := s.config
	snapshots, logs := c.Data, cmp.Or(c.DataLog, c.Data)
	if c.ZooCfg != nil {
		snapshots, logs = c.ZooCfg.DataDir, c.ZooCfg.DataLogDir
	}
	inData, errData := hasZooKeeperData(snapshots)
	inLogs, errLogs := hasZooKeeperData(logs)
	path, folder := "$.data", snapshots
	switch err := cmp.Or(errData, errLogs); {
	case err != nil:
		return c.ErrorAt(path, "make it readable, or move it away if it is no longer needed", "a folder that may hold ZooKeeper's data cannot be read: %v", err)
	case !inData && !inLogs:
		return nil
	case !inData:
		path, folder = "$.dataLog", logs
	case !inLogs: // The folder of the log is new, so ZooKeeper kept its log beside its snapshots.
		logs = snapshots
	}
	return c.ErrorAt(path, s.importInstructions(snapshots, logs), "%s holds ZooKeeper's data, which has not been imported; the server would serve an empty tree",
		filepath.Join(folder, "version-2"))
}

// hasZooKeeperData reports whether a folder has a snapshot or a log of ZooKeeper.
func hasZooKeeperData(dir string) (bool, error) {
	entries, err := os.ReadDir(filepath.Join(dir, "version-2"))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return strings.HasPrefix(e.Name(), "snapshot.") || strings.HasPrefix(e.Name(), "log.")
	}), err
}

// importInstructions returns instructions for importing the data of an Apache ZooKeeper server from
// snapshotDir and logDir. The text names every setting that the node's configuration still lacks
// for the import.
func (s *server) importInstructions(snapshotDir, logDir string) string {
	const backup = "zookeeper.jsonl"
	c := s.config
	arguments := []string{"cluster", "import", snapshotDir, backup}
	if logDir != snapshotDir {
		arguments = append(arguments, "--logs", logDir)
	}
	settings, address := []string{c.SettingSyntax("awaitRestore", "true")}, httpAddress(c.Listen.Admin)
	if address == "" {
		settings, address = append(settings, c.SettingSyntax("listen.admin", "8080")), "127.0.0.1:8080"
		if c.ZooCfg != nil {
			settings = append(settings, "admin.serverAddress=127.0.0.1", "admin.enableServer=true")
		}
	}
	login := ""
	if s.adminNeedsLogin(isLoopback(address)) {
		if login = " with the login (NAME:PASSWORD) in " + adminapi.LoginVariable; !s.hasAdminLogin() {
			settings = append(settings, c.SettingSyntax("http.login", "NAME:PASSWORD"))
		}
	}
	if c.HTTP.DisableRestore {
		settings = append(settings, s.enablingSetting("http.disableRestore"))
	}
	if host, port, _ := net.SplitHostPort(address); net.ParseIP(host).IsUnspecified() {
		address = net.JoinHostPort("127.0.0.1", port)
	}
	return fmt.Sprintf("stop all ZooKeeper servers, and import the data of the one that was the leader:\n"+
		"          %s\n"+
		"        Set %s on all servers, and start them.\n"+
		"        They accept no clients until you have run this once%s:\n"+
		"          %s\n"+
		"        If ZooKeeper's data is no longer needed, move the folder version-2 away instead.",
		commandLine(arguments...), strings.Join(settings, " and "), login, commandLine("cluster", "restore", backup, "--servers", address))
}

// awaitsRestoreFile returns the path of a marker file that exists while a new, empty node waits for
// a backup to be restored into it. During that time the node serves no clients. The file keeps that
// so across a restart, even if the setting awaitRestore, which began the wait, has been removed
// from the configuration.
func (s *server) awaitsRestoreFile() string { return filepath.Join(s.config.Data, "awaiting-restore") }

// beginAwaitingRestore makes the node reject clients until a backup has been restored into the
// cluster.
func (s *server) beginAwaitingRestore() error {
	s.awaitsRestore.Store(true)
	s.log.Warn("the node accepts no clients until a backup has been restored", "hint", "if the cluster has its data already, wait for this node to catch up; "+
		"otherwise run quorumlab cluster restore FILE --servers ADMIN_ADDRESS; to serve an empty tree instead, "+
		"remove "+s.config.SettingSyntax("awaitRestore", "true")+", delete "+s.awaitsRestoreFile()+" and restart the node")
	return failure(wal.CreateEmptyFile(s.files, s.awaitsRestoreFile()))
}

// onRestored makes the node accept clients. The node's event loop calls it when a backup has been
// completely restored into the tree of znodes.
func (s *server) onRestored() {
	if !s.awaitsRestore.Swap(false) {
		return
	}
	file := s.awaitsRestoreFile()
	go func() { // If the file stays, the next start finds the restored tree and removes it then.
		if err := os.Remove(file); err != nil {
			s.log.Warn("a file cannot be removed", "error", err)
		}
	}()
}

// plainArgument matches an argument that needs no quotes in a POSIX shell.
var plainArgument = regexp.MustCompile(`^[-\w./:]+$`)

// commandLine returns a quorumlab command with the given arguments that can be pasted into a shell.
func commandLine(arguments ...string) string {
	line := "quorumlab"
	for _, argument := range arguments {
		if !plainArgument.MatchString(argument) {
			argument = "'" + strings.ReplaceAll(argument, "'", `'\''`) + "'"
		}
		line += " " + argument
	}
	return line
}
