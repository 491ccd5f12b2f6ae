package zkfolder_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"quorumlab/network/server/zkfolder"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// newFolder returns a folder version-2 with a log, and a guard that finds nothing wrong with it.
func newFolder(t *testing.T) (string, *zkfolder.Guard) {
	folder := filepath.Join(t.TempDir(), "version-2")
	must(0, os.Mkdir(folder, 0o700))
	must(0, os.WriteFile(folder+"/log.1", []byte("old"), 0o600))
	return folder, must(zkfolder.NewGuard(folder))
}

func TestChangesAreNoticed(t *testing.T) {
	for name, isChange := range map[string]bool{"log.1": true, "log.2": true, "acceptedEpoch": true, "backup.jsonl": false} {
		folder, guard := newFolder(t)
		must(0, os.WriteFile(filepath.Join(folder, name), []byte("newer"), 0o600))
		if err := guard.Check(); (err != nil) != isChange {
			t.Errorf("after a write to %s: %v", name, err)
		}
	}
}

func TestOpenLogIsNoticed(t *testing.T) {
	for flag, isWriter := range map[int]bool{os.O_RDONLY: false, os.O_WRONLY: true} {
		folder, guard := newFolder(t)
		defer must(os.OpenFile(folder+"/log.1", flag, 0)).Close()
		if err := guard.Check(); (err != nil) != isWriter {
			t.Errorf("with the flag %d: %v", flag, err)
		}
	}
}

// A server that has had no write since its start has no file open.
func TestIdleServerIsNoticed(t *testing.T) {
	folder, guard := newFolder(t)
	_, other := newFolder(t)
	must(0, os.WriteFile(filepath.Dir(folder)+"/zoo.cfg", []byte("#dataDir=/\ndataDir = .\n"), 0o600))
	server := exec.Command("sh", "-c", "echo; read line", "org.apache.zookeeper.server.quorum.QuorumPeerMain", "zoo.cfg")
	server.Dir = filepath.Dir(folder)
	input, output := must(server.StdinPipe()), must(server.StdoutPipe())
	must(0, server.Start())
	must(output.Read(make([]byte, 1)))
	if guard.Check() == nil || other.Check() != nil {
		t.Errorf("its folder: %v; another: %v", guard.Check(), other.Check())
	}
	input.Close()
	server.Wait()
	must(0, guard.Check())
}

func TestOnlyAUserWhoWritesTheFolderCanBeItsServer(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("only root can start a process as another user")
	}
	const user = 54321
	folder, guard := newFolder(t)
	server := exec.Command("sh", "-c", "echo; read line", "org.apache.zookeeper.server.ZooKeeperServerMain", "2181", filepath.Dir(folder))
	server.Dir = "/"
	server.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: user}}
	input, output := must(server.StdinPipe()), must(server.StdoutPipe())
	if err := server.Start(); err != nil {
		t.Skip("this root cannot change its user: ", err)
	}
	defer server.Wait()
	defer input.Close()
	must(output.Read(make([]byte, 1)))
	if err := guard.Check(); err != nil {
		t.Errorf("a local user is taken for ZooKeeper: %v", err)
	}
	must(0, os.Chown(folder+"/log.1", user, user))
	if guard.Check() == nil {
		t.Error("the owner of a log is not taken for ZooKeeper")
	}
}
