package supervisor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"quorumlab/protocols"
)

// isolatedVariable is set in the environment of the process that Isolate starts.
const isolatedVariable = "QUORUMLAB_ISOLATED"

// IsIsolated reports whether Isolate has started this process.
func IsIsolated() bool { return os.Getpid() == 1 && os.Getenv(isolatedVariable) != "" }

// Isolate runs this program again, with the same arguments, in namespaces of its own, and returns its exit code. There it has
// no network but the one that it builds, and the kernel ends all its processes when it ends, or when this process does.
// Canceling ctx interrupts it. Only root, or a user who may create user namespaces, can do that. The new process must call Settle.
func Isolate(ctx context.Context) (exitCode int, err error) {
	self, err := os.Executable()
	if _, missing := findIP(); err != nil || missing != nil {
		return 0, errors.Join(err, missing)
	}
	theirs, ours, err := os.Pipe()
	if err != nil {
		return 0, err
	}
	defer ours.Close()
	command := exec.CommandContext(ctx, self)
	command.Args, command.Env, command.ExtraFiles = os.Args, append(os.Environ(), isolatedVariable+"=1"), []*os.File{theirs}
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	// Without a session of its own it would get each interrupt from the terminal twice.
	a := &syscall.SysProcAttr{Setsid: true, Cloneflags: unix.CLONE_NEWPID | unix.CLONE_NEWNET, Unshareflags: unix.CLONE_NEWNS}
	if user, group := os.Geteuid(), os.Getegid(); user != 0 { // The user keeps their ID, since some servers refuse to run as root.
		a.Cloneflags |= unix.CLONE_NEWUSER
		a.UidMappings, a.GidMappings = []syscall.SysProcIDMap{{ContainerID: user, HostID: user, Size: 1}}, []syscall.SysProcIDMap{{ContainerID: group, HostID: group, Size: 1}}
		a.AmbientCaps = []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_NET_ADMIN, unix.CAP_NET_RAW, unix.CAP_SYS_PTRACE}
	}
	command.SysProcAttr = a
	err = command.Start()
	if theirs.Close(); err != nil {
		return 0, fmt.Errorf("this machine does not let you create namespaces (%w)\n  hint: allow user namespaces, or use root; a container needs --privileged", err)
	}
	if err := command.Wait(); command.ProcessState.ExitCode() < 0 {
		return 0, err
	}
	return command.ProcessState.ExitCode(), nil
}

// Settle completes the isolation of a process that Isolate has started.
func Settle() error {
	const parentPipe = 3
	unix.CloseOnExec(parentPipe)
	go func() {
		io.Copy(io.Discard, os.NewFile(parentPipe, "parent"))
		os.Exit(1) // Nobody is left to read a message.
	}()
	if err := unix.Mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
		return fmt.Errorf("this machine does not let you mount /proc in a namespace (%w)\n  hint: a container needs --privileged", err)
	}
	return nil
}

// inNamespace calls f on a thread whose network namespace change has replaced. The sockets and processes that f creates stay there.
func inNamespace(change, f func() error) error {
	runtime.LockOSThread()
	own, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		runtime.UnlockOSThread()
		return err
	}
	defer own.Close()
	if err = change(); err == nil {
		err = f()
	}
	if failure := unix.Setns(int(own.Fd()), unix.CLONE_NEWNET); failure != nil {
		return errors.Join(err, failure) // The thread stays locked, so that no other goroutine runs in the wrong namespace.
	}
	runtime.UnlockOSThread()
	return err
}

// newNamespace returns a new network namespace.
func newNamespace() (namespace *os.File, err error) {
	if !IsIsolated() {
		return nil, errors.New("nodes get network namespaces only in a process that supervisor.Isolate has started")
	}
	err = inNamespace(func() error { return unix.Unshare(unix.CLONE_NEWNET) }, func() (err error) {
		namespace, err = os.Open("/proc/thread-self/ns/net")
		return err
	})
	return namespace, err
}

// enter calls f in the namespace of a node, or in this process's own if the node has none.
func (n namespaces) enter(id protocols.NodeID, f func() error) error {
	if n[id] == nil {
		return f()
	}
	return inNamespace(func() error { return unix.Setns(int(n[id].Fd()), unix.CLONE_NEWNET) }, f)
}

// openPort returns a port for proxy.NewSwitch at an interface of the current namespace.
func openPort(name string) (*os.File, error) {
	const allProtocols = unix.ETH_P_ALL << 8 // This is in network byte order.
	device, err := net.InterfaceByName(name)
	if err != nil {
		return nil, err
	}
	socket, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("the kernel has no packet sockets: %w", err)
	}
	err = errors.Join(unix.SetsockoptInt(socket, unix.SOL_PACKET, unix.PACKET_VNET_HDR, 1), unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_RCVBUF, 8<<20),
		unix.Bind(socket, &unix.SockaddrLinklayer{Protocol: allProtocols, Ifindex: device.Index}))
	if err != nil {
		unix.Close(socket)
		return nil, err
	}
	return os.NewFile(uintptr(socket), name), nil
}

// processesIn returns this process's children and orphans in a network namespace, or in any if that is nil, or with mark in
// their environment, and all their descendants. It leaves out helpers and the daemons of clients. Each process comes after its
// parent. Neither their group nor their ancestors would show a node's daemons.
func processesIn(network *os.File, mark string, helpers []*os.Process) (all []int) {
	wanted, _ := network.Stat()       // That fails only for nil.
	processes, _ := procfs.AllProcs() // An isolated process has /proc.
	children := map[int][]int{}
	for _, p := range processes {
		if stat, err := p.Stat(); err == nil {
			children[stat.PPID] = append(children[stat.PPID], p.PID)
		}
	}
	isOfNode := func(thread string) bool {
		info, err := os.Stat(thread + "/ns/net")
		environment, _ := os.ReadFile(thread + "/environ")
		variables := strings.Split(string(environment), "\x00")
		isInNetwork := err == nil && (network == nil || os.SameFile(info, wanted))
		return slices.Contains(variables, mark) || isInNetwork && !slices.Contains(variables, clientMark)
	}
	for _, pid := range children[1] {
		threads, _ := filepath.Glob(fmt.Sprint("/proc/", pid, "/task/*")) // The main thread may have ended alone.
		isHelper := slices.ContainsFunc(helpers, func(p *os.Process) bool { return p.Pid == pid })
		if !isHelper && slices.ContainsFunc(threads, isOfNode) {
			all = append(all, pid)
		}
	}
	for i := 0; i < len(all); i++ {
		all = append(all, children[all[i]]...)
	}
	return all
}
