package historyfile

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

func BenchmarkRecordedKV(b *testing.B) {
	for name, want := range map[string]verdict.Status{"c50-ok": verdict.Holds, "c50-bad": verdict.Violated} {
		ops, _ := decodeFile(b, filepath.Join(porcupineTestData(b), "kv", name+".txt"))
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if result, err := history.Check(b.Context(), ops, history.KV(), history.Options{}); err != nil || result.Status != want {
					b.Fatal(result.Status, err)
				}
			}
		})
	}
}

// manyWrites returns a history of 10,000 writes by 10 clients on 10 keys.
func manyWrites() history.History {
	ops := make(history.History, 10_000)
	for i := range ops {
		ops[i] = history.Operation{
			ID: i + 1, Session: uint64(i % 10), Key: fmt.Sprint("k", i%10), Kind: history.Write,
			In: history.Some(fmt.Sprint("v", i)), Invoke: int64(i), Return: int64(i + 5), Outcome: history.OK,
		}
	}
	return ops
}

func BenchmarkDecodeJSONL(b *testing.B) {
	var file bytes.Buffer
	if err := Encode(&file, manyWrites()); err != nil {
		b.Fatal(err)
	}
	b.SetBytes(int64(file.Len()))
	for b.Loop() {
		if _, _, err := Decode(bytes.NewReader(file.Bytes()), DecodeOptions{}); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkEncode(b *testing.B) {
	ops := manyWrites()
	for b.Loop() {
		if err := Encode(io.Discard, ops); err != nil {
			b.Fatal(err)
		}
	}
}
