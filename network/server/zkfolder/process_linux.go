package zkfolder

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"quorumlab/protocols/support/lazyregexp"
)

var (
	// mainClass matches the argument that makes Java run a ZooKeeper server.
	mainClass = lazyregexp.New(`^org\.apache\.zookeeper\.server\.(quorum\.QuorumPeerMain|ZooKeeperServerMain)$`)
	// dataDirLine matches the setting dataDir in a zoo.cfg.
	dataDirLine = lazyregexp.New(`(?m)^[ \t]*dataDir[ \t=:]+(.*\S)`)
	// userLine matches the real user ID in the status of a process.
	userLine = lazyregexp.New(`(?m)^Uid:\t(\d+)`)
)

// findServer returns the ID of a ZooKeeper process whose snapshots are in one of the folders, or "".
func findServer(folders []string) string {
	processes, _ := filepath.Glob("/proc/[0-9]*") // The pattern is well-formed.
	writers := listWriters(folders)
	for _, process := range processes {
		if !writers[userOf(process)] { // Any other local user could stop a migration with a mere command line.
			continue
		}
		dataDir := dataDirOf(process)
		if dataDir == "" {
			continue
		}
		used, err := os.Stat(dataDir + "/version-2")
		isUsed := func(folder string) bool {
			info, err := os.Stat(folder)
			return err == nil && os.SameFile(info, used)
		}
		if err == nil && slices.ContainsFunc(folders, isUsed) {
			return filepath.Base(process)
		}
	}
	return ""
}

// listWriters returns the IDs of root, and of the users who own one of the folders or a file in it.
func listWriters(folders []string) map[string]bool {
	writers := map[string]bool{"0": true}
	add := func(path string) {
		var info unix.Stat_t
		if unix.Stat(path, &info) == nil {
			writers[strconv.FormatUint(uint64(info.Uid), 10)] = true
		}
	}
	for _, folder := range folders {
		add(folder)
		files, _ := os.ReadDir(folder) // Whoever reads the data reports what is unreadable.
		for _, file := range files {
			add(filepath.Join(folder, file.Name()))
		}
	}
	return writers
}

// userOf returns the real user ID of a process, given as its folder in /proc, or "" if it has ended. The
// owner of that folder would not do: it is root for a program such as su, whoever has started it.
func userOf(process string) string {
	status, _ := os.ReadFile(process + "/status")
	if match := userLine().FindSubmatch(status); match != nil {
		return string(match[1])
	}
	return ""
}

// dataDirOf returns the dataDir of a process, given as its folder in /proc, or "" if it is not ZooKeeper.
func dataDirOf(process string) string {
	line, _ := os.ReadFile(process + "/cmdline") // The process may have ended.
	arguments := strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
	at := slices.IndexFunc(arguments, mainClass().MatchString)
	if at < 0 {
		return ""
	}
	switch arguments = arguments[at+1:]; len(arguments) {
	case 0:
		return ""
	case 1:
		if match := dataDirLine().FindSubmatch(readConfig(pathIn(process, arguments[0]))); match != nil {
			return pathIn(process, string(match[1]))
		}
		return ""
	}
	return pathIn(process, arguments[1]) // A standalone server also accepts a port and a folder.
}

// maxConfigBytes is the size above which a file is not taken for a zoo.cfg.
const maxConfigBytes = 1 << 20

// readConfig returns the content of a file, or nil unless it is a small regular one. A process may name
// a pipe or a device.
func readConfig(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > maxConfigBytes {
		return nil
	}
	content, _ := os.ReadFile(path)
	return content
}

// pathIn returns the path by which this process reaches the file that another one calls path.
func pathIn(process, path string) string {
	if !filepath.IsAbs(path) {
		return process + "/cwd/" + path
	}
	if _, err := os.Stat(process + "/root/"); err != nil { // The process is another user's.
		return path
	}
	return process + "/root" + path
}

// isOpenForWriting reports whether any process on this machine is known to have the file open for writing.
// The kernel then refuses a read lease. It tells that only to the file's owner and to root.
func isOpenForWriting(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close() // This also ends the lease.
	var system unix.Statfs_t
	remote := []uint32{unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC} // These refuse leases for other reasons too.
	if unix.Fstatfs(int(file.Fd()), &system) != nil || slices.Contains(remote, uint32(system.Type)) {
		return false
	}
	_, err = unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
	return errors.Is(err, unix.EAGAIN)
}
