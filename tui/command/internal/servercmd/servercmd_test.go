package servercmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols/kv"
)

// TestCheckSpeaksZooKeeper checks that only the client port of another protocol is reported as having no
// znodes, even if it needs a login. The first answer is that of an admin port.
func TestCheckSpeaksZooKeeper(t *testing.T) {
	refusal, _ := json.Marshal(adminapi.NewError(adminapi.Unauthorized, "the login is missing or wrong", ""))
	for answer, other := range map[string]bool{"the node has no quorum": false, string(refusal): true} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, answer, http.StatusServiceUnavailable)
		}))
		err := new(Client).checkSpeaksZooKeeper(t.Context(), []string{server.Listener.Addr().String()})
		server.Close()
		if errors.Is(err, ErrNoZnodes) != other {
			t.Errorf("a port that answers %s: %v", answer, err)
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
	_, err = new(App).saveBackup(&backup, name)
	if kept, _ := os.ReadFile(name); err == nil || string(kept) != "good" {
		t.Errorf("the file holds %q: %v", kept, err)
	}
}
