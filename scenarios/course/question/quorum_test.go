package question

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/sim/render"
)

func TestPublicQuestionsOnCAP(t *testing.T) {
	for _, text := range readQuestions(t, "cap.txt") {
		if effort.Long() || !strings.Contains(text, "n: 5") {
			checkClaims(t, text)
		}
	}
}

func TestSessionGuarantees(t *testing.T) {
	for _, text := range readQuestions(t, "sessions.txt") {
		checkClaims(t, text)
	}
}

func TestStoryTellsClientsApart(t *testing.T) {
	for text, want := range map[string]string{
		"goal: a read is stale":                                   "1 2",
		"goal: a client misses its own write":                     "1 1",
		"goal: reads of two clients are not monotonic":            "1 2 3",
		"goal: reads are not monotonic":                           "1 2 2",
		"n1: down; n2: down; goal: a read is stale":               "1 2",
		"n1: down; n2: down; goal: a client misses its own write": "1 1",
	} {
		_, answer := mustAsk(t, "protocol: raft; reads: local; "+text)
		var clients []string
		for _, e := range answer.Results[0].Run.Story {
			if words := strings.Fields(render.English(e.Event)); words[0] == "Client" {
				clients = append(clients, words[1])
			}
		}
		if got := strings.Join(clients, " "); got != want {
			t.Errorf("%s: the clients are %s, want %s", text, got, want)
		}
	}
}

// TestZabMissesWritesOnlyAtANodeThatIsBehind tests the premise of the argument about sessions: a node that has
// committed as much as a client has seen answers with the write.
func TestZabMissesWritesOnlyAtANodeThatIsBehind(t *testing.T) {
	c, err := newCluster(mustParse(t, "protocol: zab; goal: a read is stale"))
	if err != nil {
		t.Fatal(err)
	}
	starts, err := c.findStarts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	misses := 0
	s := search{cluster: c, goal: c.Goals[0], eventsMax: maxEvents, statesMax: effort.Of(20_000, 20_000, 200_000)}
	s.collect = func(p *position) bool {
		state := c.view(p.state)
		isMissed, _ := s.goal.Holds(state)
		if isMissed {
			misses++
			read := state.History[len(state.History)-1]
			if node := state.Nodes[c.context.NodeNamed(read.Node)-1]; node.Committed > 0 {
				t.Fatalf("%s misses the only write, although it has committed it: %+v", read.Node, node)
			}
		}
		return !isMissed
	}
	if _, err := s.run(t.Context(), starts.positions); err != nil || misses == 0 {
		t.Fatalf("%d reads miss the write, error %v", misses, err)
	}
}

func TestReadIsStaleUnlessQuorumsOverlap(t *testing.T) {
	for n := 1; n <= effort.Of(3, 3, 5); n++ {
		for r := 1; r <= n; r++ {
			for w := 1; w <= n; w++ {
				answer := "yes"
				if r+w > n {
					answer = "no"
				}
				checkClaims(t, fmt.Sprintf("protocol: quorumstore; n: %d; r: %d; w: %d; goal: a read is stale; answer: %s", n, r, w, answer))
			}
		}
	}
}

func TestWriteMayPrecedeTheFaults(t *testing.T) {
	for _, text := range []string{
		"quorumstore; r: 1; w: 2; n3: down; nodes: 3; goal: a read is stale",
		"quorumstore; r: 1; w: 2; partition: n1 | n2 | n3; goal: a read is stale",
		"quorumstore; w: 2; n2: down; n3: down; goal: a write is lost",
		"zab; n1: leader; partition: n1 n2 | n3 n4; goal: a read is stale at n4",
		"primarybackup; nodes: 2; replication: async; n1: down; goal: a write is lost",
	} {
		checkClaims(t, "protocol: "+text+"; answer: yes")
	}
}

// TestNoRunReachesARefutedGoal tests the arguments about quorums against the real nodes.
func TestNoRunReachesARefutedGoal(t *testing.T) {
	designs := []string{
		"raft", "raft; reads: local", "zab", "zab; reads: sync",
		"primarybackup", "primarybackup; wait: alive", "primarybackup; replication: async; takeover: off; reads: confirmed",
		"quorumstore", "quorumstore; r: 1", "quorumstore; r: 3; w: 1", "quorumstore; n: 2; sloppy: on",
		"quorumstore; writeback: on", "quorumstore; conflicts: lww", "quorumstore; r: 1; w: 1; conflicts: siblings",
	}
	faults := []string{"", "n1: down", "n2: down; n3: down", "partition: n1 | n2 n3", "partition: n1 | n2 | n3"}
	refuted := 0
	for _, design := range designs {
		goals := []string{
			"a write succeeds at n1", "a write succeeds at n3", "a read succeeds at n1", "a read succeeds at n3",
			"a read is stale", "reads of two clients are not monotonic", "an acknowledged write is lost",
		}
		if !strings.HasPrefix(design, "quorumstore") {
			goals = append(goals, "n1 leads later", "n3 leads", "a leader is elected", "two nodes lead at once")
		}
		for _, fault := range faults {
			for _, goal := range goals {
				q := mustParse(t, "nodes: 3; protocol: "+design+"; "+fault+"; goal: "+goal)
				if why := q.Goals[0].Refutation(); !why.IsZero() {
					if refuted++; refuted%effort.Of(7, 7, 1) == 0 && isReached(t, q) {
						t.Errorf("%s\nis reached, but: %s", q.Text, render.English(why))
					}
				}
			}
		}
	}
	if refuted < 200 {
		t.Errorf("only %d goals are refuted", refuted)
	}
	if !isReached(t, mustParse(t, "protocol: quorumstore; r: 1; goal: a read is stale")) {
		t.Error("the search is too short to find a stale read")
	}
}

// isReached reports whether a short search reaches the goal of a question.
func isReached(t *testing.T, q *Question) bool {
	t.Helper()
	c, err := newCluster(q)
	if err != nil {
		t.Fatal(err)
	}
	starts, err := c.findStarts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s := search{cluster: c, goal: q.Goals[0], isGuided: true, eventsMax: maxEvents, statesMax: effort.Of(500, 500, 4000)}
	if _, err := s.run(t.Context(), starts.positions); err != nil {
		t.Fatal(err)
	}
	return s.found != nil
}
