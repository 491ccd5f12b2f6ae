package historyfile

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// TestValuesKeepTheirMeaning checks histories whose verdict changes if a nil is dropped, a vector is
// split, or two keys are merged. Each operation is a function and a value, and follows the one before.
func TestValuesKeepTheirMeaning(t *testing.T) {
	const holds, violated = verdict.Holds, verdict.Violated
	for _, c := range []struct {
		ops, initial string
		want         verdict.Status
	}{
		{`txn [[:append :x 1]]|txn [[:r :x [nil 1 nil]]]`, "", violated},
		{`add 1|read [1 nil]`, "", violated},
		{`add 1|add nil|read #{1 nil}`, "", holds},
		{`enqueue 1|drain [1 nil]`, "", violated},
		{`txn [[:w :x [1 2]]]|txn [[:r :x [1 2]]]`, "", holds},
		{`txn [[:w :x []]]|txn [[:r :x []]]`, "", holds},
		{`txn [[:w :x 1]]|txn [[:r :x [1]]]`, "", violated},
		{`txn [[:append :x 1]]|txn [[:r "x" nil]]`, "", holds},
		{`txn [[:append "x" 1]]|txn [[:append :x 1]]|txn [[:r :x nil]]`, "", violated},
		{`write [:x 1]|read ["x" nil]|read [:x 1]`, "", holds},
		{`read nil|write 1|read 1`, "nil", holds},
		{`read [:x nil]|read [:y 1]|write [:y 2]`, "x=null,y=1", holds},
		{`read [:x 1]|read [:y 1]|write [:y 2]`, "x=nil,y=1", violated},
	} {
		var file strings.Builder
		for op := range strings.SplitSeq(c.ops, "|") {
			f, value, _ := strings.Cut(op, " ")
			argument := value
			if f == "drain" || f == "read" && !strings.ContainsAny(value, "xy") {
				argument = "nil"
			}
			fmt.Fprintf(&file, "{:process 0 :type :invoke :f :%s :value %s}\n{:process 0 :type :ok :f :%[1]s :value %[3]s}\n", f, argument, value)
		}
		result, err := Check(t.Context(), strings.NewReader(file.String()), CheckOptions{Initial: c.initial})
		if err != nil || result.Status != c.want {
			t.Errorf("%s is %s, want %s: %v %s", c.ops, result.Status, c.want, err, render.English(result.Explanation))
		}
	}
}
