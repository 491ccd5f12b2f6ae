package harness

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"
)

// bystander is a solution that never votes or saves, and so writes no file.
type bystander struct{}

func (*bystander) Start(any) (index, term int, isLeader bool) { return 0, 0, false }
func (*bystander) GetState() (term int, isLeader bool)        { return 0, false }

func TestFollowerRefusesAWrite(t *testing.T) {
	if _, err := os.Stat(dataFolder + "/persister"); err == nil {
		t.Skip("the node would take a file of this machine for its own")
	}
	input, toNode := newPipe(t)
	fromNode, output := newPipe(t)
	os.Stdin, stdout = input, output
	go Main(func([]*ClientEnd, int, *Persister, chan ApplyMsg) *bystander { return &bystander{} })

	fmt.Fprintln(toNode, `{"src":"c0","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n0","n1"]}}`)
	fmt.Fprintln(toNode, `{"src":"c1","body":{"type":"write","msg_id":2}}`)
	decoder := json.NewDecoder(fromNode)
	for _, want := range []string{"n1 c0 init_ok 0", "n1 c1 error 11"} {
		var m struct {
			Src, Dest string
			Body      struct {
				Type string
				Code int
			}
		}
		for m.Dest == "" || m.Dest == "lab" {
			if err := decoder.Decode(&m); err != nil {
				t.Fatal(err)
			}
		}
		if got := fmt.Sprint(m.Src, " ", m.Dest, " ", m.Body.Type, " ", m.Body.Code); got != want {
			t.Errorf("the node sends %q, want %q", got, want)
		}
	}
}

func newPipe(t *testing.T) (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { w.Close() })
	return r, w
}
