package scaffold

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

func TestTheCopyHasEveryFileThatGoBuildsFrom(t *testing.T) {
	const root = "../../../.."
	copied, err := listBuildFiles(root)
	if err != nil {
		t.Fatal(err)
	}
	list := exec.Command("go", "list", "-find", "-json", "./...")
	list.Dir = root
	list.Stderr = os.Stderr
	output, err := list.Output()
	if err != nil || len(output) == 0 {
		t.Fatalf("go list found no packages: %v", err)
	}
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); {
		var pkg struct {
			ImportPath                                                    string
			Module                                                        struct{ Path string }
			GoFiles, IgnoredGoFiles, EmbedFiles, CgoFiles, SFiles, HFiles []string
		}
		if err := decoder.Decode(&pkg); err != nil {
			t.Fatal(err)
		}
		folder := "." + strings.TrimPrefix(pkg.ImportPath, pkg.Module.Path)
		forOtherSystems := slices.DeleteFunc(pkg.IgnoredGoFiles, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
		for _, name := range slices.Concat(pkg.GoFiles, forOtherSystems, pkg.EmbedFiles, pkg.CgoFiles, pkg.SFiles, pkg.HFiles) {
			if file := path.Join(folder, name); !slices.Contains(copied, file) {
				t.Errorf("%s is not copied", file)
			}
		}
	}
}
