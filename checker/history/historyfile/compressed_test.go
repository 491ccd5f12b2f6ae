package historyfile

import (
	"bytes"
	"compress/gzip"
	"testing"
)

// A compressed file is read like its content, and a truncated one is an error rather than a shorter history.
func TestCompressedFiles(t *testing.T) {
	var file bytes.Buffer
	w := gzip.NewWriter(&file)
	w.Write([]byte("{:type :invoke, :f :write, :value 1, :process 0}\n{:type :ok, :f :write, :value 1, :process 0}\n"))
	w.Close()
	if h, _, err := Decode(bytes.NewReader(file.Bytes()), DecodeOptions{}); err != nil || len(h) != 1 {
		t.Errorf("%d operations, %v", len(h), err)
	}
	for length := 2; length < file.Len(); length++ {
		if _, _, err := Decode(bytes.NewReader(file.Bytes()[:length]), DecodeOptions{}); err == nil {
			t.Errorf("the first %d of %d bytes are accepted", length, file.Len())
		}
	}
}
