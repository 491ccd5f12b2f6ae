package wasi

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// This file confines a native node with Linux's Landlock, which needs no privilege. It keeps nodes from sharing data past
// the lab's links by the means at hand. It is no sandbox for hostile code.

// These are the rights to files that Landlock controls in its version landlockVersionMin.
const (
	readRights = unix.LANDLOCK_ACCESS_FS_READ_FILE | unix.LANDLOCK_ACCESS_FS_READ_DIR
	allRights  = unix.LANDLOCK_ACCESS_FS_TRUNCATE<<1 - 1 - unix.LANDLOCK_ACCESS_FS_EXECUTE
)

// landlockVersionMin is the version of Linux 6.7, the first that controls TCP. landlockVersionScopes also controls
// signals and abstract sockets.
const (
	landlockVersionMin    = 4
	landlockVersionScopes = 6
)

func landlockVersion() int {
	version, _, _ := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, 0, 0, unix.LANDLOCK_CREATE_RULESET_VERSION)
	return int(version)
}

// canConfine reports whether this system can confine a native program as external.Machine.IsConfined asks.
func canConfine() bool { return landlockVersion() >= landlockVersionMin }

// startConfined starts a command that can write only in its working directory, cannot read in the folders beside that,
// and cannot use TCP. If it has no working directory of its own, it can write nowhere.
func startConfined(command *exec.Cmd) error {
	ruleset, err := newRuleset(command.Dir)
	if err != nil {
		return err
	}
	defer unix.Close(ruleset)
	started := make(chan error)
	go func() {
		runtime.LockOSThread() // Only this thread is confined, and no other goroutine will ever run on it.
		err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
		if _, _, errno := unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, uintptr(ruleset), 0, 0); errno != 0 {
			err = errno
		}
		if err == nil {
			err = command.Start()
		}
		started <- err
	}()
	return <-started
}

// newRuleset returns the descriptor of the rules of startConfined.
func newRuleset(folder string) (int, error) {
	handled := unix.LandlockRulesetAttr{Handled_access_fs: allRights, Handled_access_net: unix.LANDLOCK_ACCESS_NET_BIND_TCP | unix.LANDLOCK_ACCESS_NET_CONNECT_TCP}
	if landlockVersion() >= landlockVersionScopes {
		handled.Scoped = unix.LANDLOCK_SCOPE_ABSTRACT_UNIX_SOCKET | unix.LANDLOCK_SCOPE_SIGNAL
	}
	descriptor, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&handled)), unsafe.Sizeof(handled), 0)
	if errno != 0 {
		return 0, errno
	}
	ruleset := int(descriptor)
	err := allow(ruleset, os.DevNull, unix.LANDLOCK_ACCESS_FS_WRITE_FILE|unix.LANDLOCK_ACCESS_FS_TRUNCATE)
	if folder == "" {
		err = errors.Join(err, allow(ruleset, "/", readRights))
	} else {
		err = errors.Join(err, allow(ruleset, folder, allRights), allowReadingOutside(ruleset, filepath.Dir(folder)))
	}
	if err != nil {
		unix.Close(ruleset)
	}
	return ruleset, err
}

// allowReadingOutside allows reading everything but a folder. Landlock's rules only allow, so each of its ancestors' other
// entries needs one.
func allowReadingOutside(ruleset int, folder string) error {
	folder, err := filepath.EvalSymlinks(folder)
	if err != nil {
		return err
	}
	for parent := filepath.Dir(folder); parent != folder; folder, parent = parent, filepath.Dir(parent) {
		entries, _ := os.ReadDir(parent) // What cannot be listed, or has vanished since, stays forbidden.
		for _, entry := range entries {
			if name := filepath.Join(parent, entry.Name()); !entry.IsDir() {
				_ = allow(ruleset, name, unix.LANDLOCK_ACCESS_FS_READ_FILE)
			} else if name != folder {
				_ = allow(ruleset, name, readRights)
			}
		}
	}
	// An interpreter lists the folder of its script, and a name tells nothing of a node's data.
	return allow(ruleset, "/", unix.LANDLOCK_ACCESS_FS_READ_DIR)
}

// allow grants rights to a file, or to all below a folder.
func allow(ruleset int, name string, rights uint64) error {
	file, err := unix.Open(name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(file)
	rule := unix.LandlockPathBeneathAttr{Allowed_access: rights, Parent_fd: int32(file)}
	if _, _, errno := unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, uintptr(ruleset), unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&rule)), 0, 0, 0); errno != 0 {
		return errno
	}
	return nil
}
