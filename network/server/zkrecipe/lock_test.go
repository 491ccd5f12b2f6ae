//go:build unix

package zkrecipe

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
)

func TestFencedWritersTakeTurnsAndSpareLinkedCopies(t *testing.T) {
	name := t.TempDir() + "/account"
	turns := make(chan uint64, 20) // The race detector does not know that a file's lock orders the writers.
	var writers sync.WaitGroup
	for token := range uint64(cap(turns)) {
		writers.Go(func() {
			err := WriteFenced(name, token, func() error {
				turns <- token
				return os.Link(name+".token", fmt.Sprint(name, token))
			})
			if _, isStale := errors.AsType[*StaleTokenError](err); err != nil && !isStale {
				t.Error(err)
			}
		})
	}
	writers.Wait()
	close(turns)
	var previous uint64
	for token := range turns {
		copied, err := os.ReadFile(fmt.Sprint(name, token))
		if strings.TrimSpace(string(copied)) != fmt.Sprint(token) || previous > token {
			t.Errorf("token %d has written after %d, and the copy then has %q; %v", token, previous, copied, err)
		}
		previous = token
	}
}
