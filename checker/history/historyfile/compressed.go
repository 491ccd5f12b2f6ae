package historyfile

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"fmt"
	"io"
)

// decompress returns the content of a file that may be compressed with gzip or bzip2, and reports whether it is.
func decompress(r io.Reader) (content io.Reader, isCompressed bool, err error) {
	buffered := bufio.NewReader(r)
	head, _ := buffered.Peek(10) // The next read meets any error again.
	for _, format := range [][2]string{{"xz", "\xfd7zXZ"}, {"zstd", "\x28\xb5\x2f\xfd"}, {"unzip", "PK\x03\x04"}} {
		if program, magic := format[0], format[1]; bytes.HasPrefix(head, []byte(magic)) {
			return nil, true, fmt.Errorf("only files that gzip or bzip2 has compressed can be read\n  hint: unpack it with %s", program)
		}
	}
	switch {
	case bytes.HasPrefix(head, []byte("\x1f\x8b")):
		content, err = gzip.NewReader(buffered)
		return content, true, err
	case bytes.HasPrefix(head, []byte("BZh")) && bytes.HasSuffix(head, []byte("1AY&SY")):
		return bzip2.NewReader(buffered), true, nil
	}
	return buffered, false, nil
}
