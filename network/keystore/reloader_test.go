package keystore

import (
	"testing"
	"time"
)

func TestFloodDoesNotWaitForTheFiles(t *testing.T) {
	want := new(Credentials)
	r := new(Reloader)
	r.credentials.Store(want)
	r.lastRead, _ = r.files.read()
	r.mu.Lock() // A reading is in progress.
	defer r.mu.Unlock()
	results := make(chan *Credentials, maxWaitingCallers+1)
	for range cap(results) {
		go func() { results <- r.Current() }()
	}
	select {
	case got := <-results:
		if got != want {
			t.Error("the caller got other credentials")
		}
	case <-time.After(10 * time.Second):
		t.Error("all callers wait")
	}
}
