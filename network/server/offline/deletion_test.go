package offline

import (
	"testing"
	"time"
)

func TestDeletionIsChosenOnlyIfItIsCertain(t *testing.T) {
	at := func(minute int64, lastPath string, znodes int) Deletion {
		change := Change{Position: Position{Zxid: minute, Time: time.Unix(60*minute, 0)}, Path: lastPath}
		return Deletion{First: change, Last: change, Znodes: znodes}
	}
	for name, test := range map[string]struct {
		deletions []Deletion
		first     int64
		isCertain bool
	}{
		"deleted long ago too":         {[]Deletion{at(1, "/a", 50), at(2, "/a/b", 1), at(100, "/a", 9)}, 100, true},
		"begun before the history":     {[]Deletion{{Last: Change{Path: "/a"}, MayBeTruncated: true}}, 0, false},
		"failed halfway":               {[]Deletion{at(1, "/a/b", 9)}, 1, false},
		"finished by a second attempt": {[]Deletion{at(1, "/a/b", 124), at(2, "/a", 3)}, 1, false},
		"recreated and deleted again":  {[]Deletion{at(1, "/a", 124), at(2, "/a", 3)}, 1, false},
		"the root was a container":     {[]Deletion{at(1, "/a", 2), at(100, "/a/b", 3)}, 100, false},
	} {
		if suspects, isCertain := Suspects(test.deletions, "/a"); isCertain != test.isCertain || suspects[0].First.Zxid != test.first {
			t.Errorf("%s: got %+v, %v", name, suspects, isCertain)
		}
	}
}
