package historyfile

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"quorumlab/checker/effort"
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

// writeListAppends writes a serial history like those of Elle's generator: transactions have up to
// 4 micro-operations on 10 active keys, and a key is replaced after 32 appends.
func writeListAppends(w io.Writer, transactions int, isJSON bool) error {
	event, appendOp, readOp, null, comma := "{:index %d, :time %d, :type :%s, :process %d, :f :txn, :value [%s]}\n", "[:append %d %d]", "[:r %d %s]", "nil", " "
	if isJSON {
		event, appendOp, readOp = `{"index":%d,"time":%d,"type":"%s","process":%d,"f":"txn","value":[%s]}`+"\n", `["append",%d,%d]`, `["r",%d,%s]`
		null, comma = "null", ","
	}
	out, random := bufio.NewWriter(w), rand.New(rand.NewPCG(1, 2))
	var generations [10]int
	var lists [10][]string
	for i := range transactions {
		var invoked, completed []string
		for range 1 + random.IntN(4) {
			slot := random.IntN(len(lists))
			key := generations[slot]*len(lists) + slot
			if random.IntN(2) == 0 {
				invoked = append(invoked, fmt.Sprintf(readOp, key, null))
				completed = append(completed, fmt.Sprintf(readOp, key, "["+strings.Join(lists[slot], comma)+"]"))
				continue
			}
			lists[slot] = append(lists[slot], fmt.Sprint(len(lists[slot])+1))
			step := fmt.Sprintf(appendOp, key, len(lists[slot]))
			if invoked, completed = append(invoked, step), append(completed, step); len(lists[slot]) == 32 {
				generations[slot], lists[slot] = generations[slot]+1, nil
			}
		}
		fmt.Fprintf(out, event, 2*i, int64(i)*2e6, "invoke", i%10, strings.Join(invoked, comma))
		fmt.Fprintf(out, event, 2*i+1, int64(i)*2e6+1e6, "ok", i%10, strings.Join(completed, comma))
	}
	return out.Flush()
}

// BenchmarkDecodeListAppend reads files of three sizes.
func BenchmarkDecodeListAppend(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(50)) // The command linearize uses this setting.
	for _, transactions := range effort.HistorySizes() {
		for _, format := range []string{"EDN", "JSON"} {
			b.Run(fmt.Sprint(format, "/", transactions), func(b *testing.B) {
				file, err := os.Create(filepath.Join(b.TempDir(), "history"))
				if err != nil {
					b.Fatal(err)
				}
				defer file.Close()
				if err := writeListAppends(file, transactions, format == "JSON"); err != nil {
					b.Fatal(err)
				}
				size, _ := file.Seek(0, io.SeekCurrent)
				b.SetBytes(size)
				defer effort.MeasurePeakMemory(b)()
				for b.Loop() {
					ops, _, err := Decode(io.NewSectionReader(file, 0, size), DecodeOptions{Model: history.ListAppend(), Size: size})
					if err != nil || len(ops) != transactions {
						b.Fatal(len(ops), err)
					}
				}
			})
		}
	}
}
