package codec_test

import (
	"bytes"
	"runtime"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// TestLargeMapIsEncodedInPieces checks that the encoding of a map, such as that of a snapshot's sessions, is
// never in memory at once, and does not depend on the size of the pieces.
func TestLargeMapIsEncodedInPieces(t *testing.T) {
	type sessions struct{ ByID map[int64]string }
	c, err := codec.NewCodec(protocols.Types{"sessions": sessions{}})
	if err != nil {
		t.Fatal(err)
	}
	value := sessions{ByID: map[int64]string{}}
	for id := range 1000 {
		value.ByID[int64(id-500)] = strings.Repeat("x", 4000+id)
	}
	whole, err := c.AppendCanonical(nil, value)
	if err != nil {
		t.Fatal(err)
	}
	joined := bytes.NewBuffer(make([]byte, 0, len(whole)))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	err = c.AppendPieces(value, 16<<10, func(piece []byte) error {
		_, err := joined.Write(piece)
		return err
	})
	runtime.ReadMemStats(&after)
	if err != nil || !bytes.Equal(joined.Bytes(), whole) {
		t.Errorf("the pieces differ from the whole encoding; error: %v", err)
	}
	if allocated := int(after.TotalAlloc - before.TotalAlloc); allocated > len(whole)/2 {
		t.Errorf("an encoding of %d bytes allocates %d", len(whole), allocated)
	}
}
