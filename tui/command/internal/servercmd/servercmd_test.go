package servercmd

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/kv"
)

// TestCheckSpeaksZooKeeper checks that only a node with another protocol is reported as having no
// znodes.
func TestCheckSpeaksZooKeeper(t *testing.T) {
	for protocol, other := range map[string]bool{"zookeeper": false, "paxos": true} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"schema":1,"protocol":%q}`, protocol)
		}))
		err := checkSpeaksZooKeeper(t.Context(), []string{server.Listener.Addr().String()})
		server.Close()
		if (err != nil) != other {
			t.Errorf("a node of %s: %v", protocol, err)
		}
	}
}

func TestIncompleteBackupReplacesNoFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "backup")
	var backup bytes.Buffer
	err := adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1, Local: true, Damaged: true}, kv.NewJournal())
	if err = errors.Join(err, os.WriteFile(name, []byte("good"), 0o600)); err != nil {
		t.Fatal(err)
	}
	err = new(App).saveBackup(&backup, name)
	if kept, _ := os.ReadFile(name); err == nil || string(kept) != "good" {
		t.Errorf("the file holds %q: %v", kept, err)
	}
}
