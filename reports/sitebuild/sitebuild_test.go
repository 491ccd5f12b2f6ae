package sitebuild_test

import (
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"quorumlab/network/version"
	"quorumlab/reports/sitebuild"
)

func TestReuseTakesOnlyTheBaseOfThisBuild(t *testing.T) {
	existing := fstest.MapFS{
		"version.txt":  {Data: []byte(version.String() + "\n")},
		"simulator.js": {}, "docs/sim/index.html": {}, "index.html": {}, "previews-en.js": {},
	}
	base, err := sitebuild.Reuse(existing)
	if names := slices.Sorted(maps.Keys(base)); err != nil || !slices.Equal(names, []string{"docs/sim/index.html", "simulator.js"}) {
		t.Errorf("it takes %v (%v)", names, err)
	}
	existing["version.txt"].Data = []byte("0.9.0, commit abc\n")
	if _, err := sitebuild.Reuse(existing); err == nil {
		t.Error("it takes the simulator of another build")
	}
}
