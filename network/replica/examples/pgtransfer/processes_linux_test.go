package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/procfs"
)

// coordinatorVariable makes the test binary run the program.
const coordinatorVariable = "PGTRANSFER_COORDINATOR"

func TestMain(m *testing.M) {
	if os.Getenv(coordinatorVariable) != "" {
		main()
	}
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for ticks := time.Tick(20 * time.Millisecond); !condition(); <-ticks {
		if time.Now().After(deadline) {
			t.Fatalf("waited a minute for %s", what)
		}
	}
}

func freeAddress(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	return listener.Addr().String()
}

// process is a server that can be killed and started again.
type process struct {
	arguments []string
	owner     *syscall.Credential
	log       *os.File
	running   *exec.Cmd
}

func startProcess(t *testing.T, owner *syscall.Credential, arguments ...string) *process {
	log, err := os.CreateTemp(t.ArtifactDir(), filepath.Base(arguments[0])+"-*.log")
	must(t, err)
	p := &process{arguments: arguments, owner: owner, log: log}
	p.start(t)
	t.Cleanup(func() { p.kill(t) })
	return p
}

func (p *process) start(t *testing.T) {
	command := exec.Command(p.arguments[0], p.arguments[1:]...)
	command.Env = append(os.Environ(), coordinatorVariable+"=1")
	command.Stderr = p.log
	command.SysProcAttr = &syscall.SysProcAttr{Credential: p.owner, Pdeathsig: syscall.SIGKILL}
	must(t, command.Start())
	p.running = command
}

// kill kills the process and its children, each of which PostgreSQL puts into a process group of its own.
// The parent is stopped first, so that it cannot react.
func (p *process) kill(t *testing.T) {
	must(t, p.running.Process.Signal(syscall.SIGSTOP))
	await(t, "the end of all children", func() bool {
		all, err := procfs.AllProcs()
		must(t, err)
		areDead := true
		for _, other := range all {
			if stat, err := other.Stat(); err == nil && stat.PPID == p.running.Process.Pid && stat.State != "Z" {
				syscall.Kill(other.PID, syscall.SIGKILL)
				areDead = false
			}
		}
		return areDead
	})
	must(t, p.running.Process.Kill())
	p.running.Wait()
	if p.running.ProcessState.Exited() {
		t.Errorf("%s had ended by itself; -artifacts keeps its log", p.arguments[0])
	}
}

// postgresOwner gives dir to the user postgres if the test runs as root, which PostgreSQL refuses. Otherwise it returns nil.
func postgresOwner(t *testing.T, dir string) *syscall.Credential {
	if os.Geteuid() != 0 {
		return nil
	}
	owner, err := user.Lookup("postgres")
	must(t, err)
	uid, _ := strconv.Atoi(owner.Uid)
	gid, _ := strconv.Atoi(owner.Gid)
	must(t, os.Chown(dir, uid, gid))
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
}

// startPostgres starts a new server with the programs in the folder bin, and waits until it answers.
func startPostgres(t *testing.T, bin string) (*process, *pgxpool.Pool) {
	dir, err := os.MkdirTemp("", "pgtransfer") // The user postgres cannot enter t.TempDir.
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	owner := postgresOwner(t, dir)
	initdb := exec.Command(filepath.Join(bin, "initdb"), "-D", dir, "-U", "bank", "-A", "trust", "--no-sync")
	initdb.SysProcAttr = &syscall.SysProcAttr{Credential: owner}
	if output, err := initdb.CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v: %s", err, output)
	}
	host, port, _ := net.SplitHostPort(freeAddress(t))
	server := startProcess(t, owner, filepath.Join(bin, "postgres"), "-D", dir, "-h", host, "-p", port, "-k", "",
		"-c", "max_prepared_transactions=100", "-c", "dynamic_shared_memory_type=mmap")
	pool, err := pgxpool.New(t.Context(), fmt.Sprintf("host=%s port=%s user=bank dbname=postgres sslmode=disable", host, port))
	must(t, err)
	t.Cleanup(pool.Close)
	await(t, "PostgreSQL", func() bool { return pool.Ping(t.Context()) == nil })
	return server, pool
}
