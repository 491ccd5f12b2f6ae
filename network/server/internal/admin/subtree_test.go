package admin

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// TestRestoreThatLosesItsQuorum checks that a refusal is definite only until the last part is staged. After
// that the leader completes the restore, so a client that tried again would restore the subtree twice.
func TestRestoreThatLosesItsQuorum(t *testing.T) {
	var backup bytes.Buffer
	if err := adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1, Protocol: "zookeeper"}, tree.New()); err != nil {
		t.Fatal(err)
	}
	for _, isStaged := range []bool{false, true} {
		r := &request{Request: httptest.NewRequest(http.MethodPut, "/backup", strings.NewReader(backup.String())), w: httptest.NewRecorder()}
		_, err := graftSubtree(r, "/", &treeMeter{before: tree.New()}, func(command protocols.Command) (protocols.Result, error) {
			switch part, _ := command.(tree.StageGraft); {
			case part.Part == 1:
				return tree.GraftStatus{ID: part.ID, Phase: tree.GraftReceiving}, nil
			case part.Last && isStaged:
				return tree.GraftStatus{ID: part.ID, Phase: tree.GraftApplying}, nil
			}
			return nil, adminapi.NewError(protocols.NoQuorum, "refused", "")
		})
		if err == nil || adminapi.IsOutcomeUnknown(err) != isStaged {
			t.Errorf("staged: %t; the error is %v", isStaged, err)
		}
	}
}

// stalledReader calls meanwhile before each Read.
type stalledReader struct {
	io.Reader
	meanwhile func()
}

func (s stalledReader) Read(b []byte) (int, error) {
	s.meanwhile()
	return s.Reader.Read(b)
}

// TestStalledRestoreYieldsToALaterOne checks that a server which stalls with the backup in its socket does not
// restore it after the operator has done so elsewhere.
func TestStalledRestoreYieldsToALaterOne(t *testing.T) {
	var backup bytes.Buffer
	if err := adminapi.WriteBackup(&backup, adminapi.BackupHeader{Schema: 1, Protocol: "zookeeper"}, tree.New()); err != nil {
		t.Fatal(err)
	}
	live := tree.New()
	restore := func(body io.Reader) error {
		r := &request{Request: httptest.NewRequest(http.MethodPut, "/backup", body), w: httptest.NewRecorder()}
		_, err := previewSubtree(r, "/", live, &treeMeter{before: tree.New()})
		return err
	}
	err := restore(stalledReader{strings.NewReader(backup.String()), func() {
		if err := restore(strings.NewReader(backup.String())); err != nil {
			t.Errorf("the later restore has failed: %v", err)
		}
	}})
	if err == nil || adminapi.IsOutcomeUnknown(err) {
		t.Errorf("the stalled restore was not refused: %v", err)
	}
}
