package cyclesvg

import (
	"bytes"
	"context"
	"encoding/xml"
	"fmt"
	"slices"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/protocols/i18n"
)

// TestWrite checks that the picture is well-formed with any key, and that a long cycle is cut short.
func TestWrite(t *testing.T) {
	for _, n := range []int{2, txnsMax, 100} {
		var txns history.History
		key := func(i int) string { return fmt.Sprint("<\x00&", i%n) }
		for i := range n {
			steps := []history.MicroOp{{Key: key(i), Read: true}, {Key: key(i + 1), In: "1"}}
			txns = append(txns, history.Operation{ID: i + 1, Kind: history.Txn, Outcome: history.OK, Return: 1, MicroOps: steps})
		}
		result, err := history.Check(context.Background(), txns, history.RWRegister(), history.Options{})
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		locate := func(int) i18n.Message { return i18n.Message{} }
		if err := Write(&out, &result, history.RWRegister(), locate, func(i18n.Message) string { return "label" }); err != nil {
			t.Fatal(err)
		}
		var svg struct {
			Arrows []struct{} `xml:"path"`
			Texts  []string   `xml:"text"`
		}
		if err := xml.Unmarshal(out.Bytes(), &svg); err != nil || len(svg.Arrows) != min(n, txnsMax) || !slices.Contains(svg.Texts, "w < &1 1") {
			t.Errorf("a cycle of %d has %d arrows and the texts %q: %v", n, len(svg.Arrows), svg.Texts, err)
		}
	}
}
