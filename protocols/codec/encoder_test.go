package codec_test

import (
	"bytes"
	"testing"

	"quorumlab/protocols/codec"
)

// An Encoder, which registers types as it meets them, gives the same bytes as a Codec with those
// types registered.
func TestEncoderGivesCanonicalBytes(t *testing.T) {
	c := newCodec(t)
	var encoder codec.Encoder
	for _, value := range []any{nil, 7, "text", zxid(9), put{}, &remove{}, []byte("x")} {
		if got, want := encoder.Append([]byte("before"), value), c.Canonical(value); !bytes.Equal(got, append([]byte("before"), want...)) {
			t.Errorf("%#v gives %x, want %x", value, got, want)
		}
	}
	defer func() {
		if recover() == nil {
			t.Error("a function was encoded")
		}
	}()
	encoder.Append(nil, func() {})
}
