package effort

import (
	"os"
	"path/filepath"
	"testing"
)

// SkipUnlessWhole skips a test of the manual, of the catalogues or of several products together, if the course or the hosting
// of programs has been taken out of the checkout. root is the way from the test's folder to that of the module.
func SkipUnlessWhole(t *testing.T, root string) {
	t.Helper()
	for _, product := range []string{"scenarios/course", "scenarios/programs"} {
		if _, err := os.Stat(filepath.Join(root, product)); err != nil {
			t.Skipf("it needs the whole repository: %v", err)
		}
	}
}
