package architecture_test

import (
	"flag"
	"os"
	"testing"

	"golang.org/x/tools/go/packages"
)

var otherPlatforms = flag.Bool("other-platforms", false, "check the types for other systems and processors, as the check cross of .ci/run does")

func TestOtherPlatforms(t *testing.T) {
	if !*otherPlatforms {
		t.Skip("set -other-platforms")
	}
	for _, platform := range []struct {
		system, processor, pattern string
		withTests                  bool
	}{
		{"linux", "386", "./...", true},
		{"linux", "arm64", "./...", false},
		{"darwin", "arm64", "./...", false},
		{"windows", "amd64", ".", false},
	} {
		t.Run(platform.system+"/"+platform.processor, func(t *testing.T) {
			loaded, err := packages.Load(&packages.Config{
				// With NeedDeps all is read from source, and nothing is compiled.
				Mode:  packages.LoadTypes | packages.NeedDeps,
				Dir:   moduleRoot,
				Env:   append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0", "GOOS="+platform.system, "GOARCH="+platform.processor),
				Tests: platform.withTests,
			}, platform.pattern)
			if err != nil || len(loaded) == 0 {
				t.Fatalf("%d packages are loaded: %v", len(loaded), err)
			}
			for p := range packages.Postorder(loaded) {
				for _, problem := range p.Errors {
					t.Error(problem)
				}
			}
		})
	}
}
