package reference

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
)

// TestParameters checks that every model rejects invalid values with the parameter's name and a
// hint, and can be explored with each parameter at its limits.
func TestParameters(t *testing.T) {
	states := uint64(effort.Of(100, 200, 2000))
	for _, e := range All() {
		least, most := map[string]string{}, map[string]string{}
		for _, p := range e.Parameters {
			odd := []string{"", "x", "-1", "1.5", "1e1", " 1", "99999999999999999999", "2,x=3"}
			if p.Choices == nil {
				least[p.Name], most[p.Name] = "0"+strconv.Itoa(p.Min), strconv.Itoa(p.Max)
				odd = append(odd, strconv.Itoa(p.Min-1), strconv.Itoa(p.Max+1))
			} else {
				least[p.Name], most[p.Name] = p.Choices[0], p.Choices[len(p.Choices)-1]
			}
			for _, value := range odd {
				set := map[string]string{p.Name: value}
				_, _, err := e.Build(set)
				if wrong, ok := errors.AsType[*explore.ParameterError](err); !ok || !strings.Contains(err.Error(), p.Name+"="+value) || wrong.Hint == "" {
					t.Errorf("%s %s=%q: %v", e.Name, p.Name, value, err)
				}
			}
		}
		for _, set := range []map[string]string{least, most} {
			model, values, err := e.Build(set)
			if err != nil {
				t.Fatalf("%s %v: %v", e.Name, set, err)
			}
			for name, value := range values {
				if len(value) > 1 && value[0] == '0' {
					t.Errorf("%s: %s is reported as %s", e.Name, name, value)
				}
			}
			r, err := explore.Run(context.Background(), model, explore.Options{Workers: 1, MaxStates: states})
			if err != nil || r.Distinct == 0 || r.Generated < r.Distinct {
				t.Errorf("%s %v: %v, %+v", e.Name, set, err, r)
			}
		}
	}
}
