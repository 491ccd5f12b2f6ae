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
	var written []uint64
	var writers sync.WaitGroup
	for token := range uint64(20) {
		writers.Go(func() {
			err := WriteFenced(name, token, func() error {
				written = append(written, token)
				return os.Link(name+".token", fmt.Sprint(name, token))
			})
			if _, isStale := errors.AsType[*StaleTokenError](err); err != nil && !isStale {
				t.Error(err)
			}
		})
	}
	writers.Wait()
	for i, token := range written {
		copied, err := os.ReadFile(fmt.Sprint(name, token))
		if strings.TrimSpace(string(copied)) != fmt.Sprint(token) || i > 0 && written[i-1] > token {
			t.Errorf("the tokens %v have written, and the copy after %d has %q; %v", written, token, copied, err)
		}
	}
}
