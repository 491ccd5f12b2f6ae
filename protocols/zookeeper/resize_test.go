package zookeeper

import (
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols"
)

// idsOf returns the IDs that a text such as "123" lists.
func idsOf(digits string) (ids []protocols.NodeID) {
	for _, digit := range digits {
		ids = append(ids, protocols.NodeID(digit-'0'))
	}
	return ids
}

// specsOf returns the servers of a file that is written as participants/observers, such as "12/3".
func specsOf(file string) (specs []ServerSpec) {
	participants, observers, _ := strings.Cut(file, "/")
	for _, id := range slices.Sorted(slices.Values(idsOf(participants + observers))) {
		specs = append(specs, ServerSpec{ID: id, Address: "h:1:2", Observer: slices.Contains(idsOf(observers), id)})
	}
	return specs
}

// newResizeFixture returns a fixture whose server leads the given voters. files holds the file of each
// server from 1 on, or "-" if the server is down.
func newResizeFixture(t *testing.T, voters, files string) *fixture {
	b := newFixture(t)
	b.server.Servers, b.server.Members = idsOf("12345"), idsOf(voters)
	for i, file := range strings.Fields(files) {
		options := Options{Specs: specsOf(file)}
		if i == 0 {
			b.server.Options.Specs, b.server.Options.Resizes, b.server.Options.ResizeTicks = options.Specs, true, 2
			b.server.reportStaticConfig(nil)
		} else if file != "-" {
			b.step(protocols.Received{From: protocols.NodeID(i + 1), Message: (&Server{Options: options}).staticConfig()})
		}
	}
	return b
}

func TestVotersFollowTheFiles(t *testing.T) {
	for name, test := range map[string]struct{ voters, files, want string }{
		"no edit":                            {"123", "123 123 123", "123"},
		"grow":                               {"123", "12345 12345 12345 12345 12345", "12345"},
		"grow from one":                      {"1", "123 123 123", "123"},
		"grow while a voter is down":         {"123", "12345 12345 - 12345 12345", "12345"},
		"a new voter is down":                {"123", "12345 12345 12345 12345 -", "123"},
		"a new voter has another list":       {"123", "12345 12345 12345 12345/ 1234/5", "123"},
		"a voter lacks the new addresses":    {"123", "12345 12345 123 12345 12345", "123"},
		"an observer lacks them":             {"123", "1235/4 1235/4 1235/4 123/4 1235/4", "123"},
		"a voter has them as observers":      {"123", "12345 12345 123/45 12345 12345", "12345"},
		"only a minority is edited":          {"123", "12345 123/45 123/45 12345 12345", "123"},
		"half is no majority":                {"1234", "123 123 1234 1234", "1234"},
		"shrink":                             {"12345", "123 123 123 - -", "123"},
		"shrink before the leader is edited": {"123", "123 23/1 23/1", "23"},
		"replace":                            {"123", "124 124 - 124", "124"},
	} {
		b := newResizeFixture(t, test.voters, test.files)
		atOnce := test.want
		if strings.Contains(test.files, "-") { // The silent server may yet report.
			atOnce = test.voters
		}
		if b.tick(); !slices.Equal(b.server.Members, idsOf(atOnce)) {
			t.Errorf("%s: after one tick the voters are %v, want %s", name, b.server.Members, atOnce)
		}
		if b.tick(); !slices.Equal(b.server.Members, idsOf(test.want)) {
			t.Errorf("%s: the voters are %v, want %s", name, b.server.Members, test.want)
		}
	}
}

func TestResizeForgetsTheFileOfARestartedServer(t *testing.T) {
	b := newResizeFixture(t, "123", "12 12 -")
	b.tick()
	b.step(protocols.Disconnected{Peer: 2})
	for range 3 {
		b.tick()
	}
	if !slices.Equal(b.server.Members, idsOf("123")) {
		t.Errorf("the voters are %v", b.server.Members)
	}
}

func TestRefusedResizeIsRepeated(t *testing.T) {
	b := newResizeFixture(t, "123", "12 12 -")
	for _, b.log.Refuses = range []string{protocols.NoQuorum, protocols.NoQuorum, "", ""} {
		b.tick()
	}
	if !slices.Equal(b.server.Members, idsOf("12")) {
		t.Errorf("the voters are %v", b.server.Members)
	}
}

func TestConfigListsWhoVotesDuringAResize(t *testing.T) {
	b := newResizeFixture(t, "123", "123")
	b.tick()
	for _, test := range []struct{ file, voters, want string }{
		{"124", "123", "123/4"}, // The leader's file lacks a voter, and has one that does not vote yet.
		{"124", "124", "124"},
		{"124/5", "124", "124/5"},
		{"124", "124", "124"},
	} {
		b.server.Options.Specs, b.server.Members = specsOf(test.file), idsOf(test.voters)
		b.tick()
		if text, _ := b.server.tree().Configuration(); text != formatSpecs(specsOf(test.want)) {
			t.Errorf("with the file %s and the voters %s, the znode has %q", test.file, test.voters, text)
		}
	}
}
