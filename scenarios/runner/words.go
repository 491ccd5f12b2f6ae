package runner

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"quorumlab/scenarios/spec"
)

// boundInWords shows a bound in its unit: "%" (of millionths), "ns" or "".
func boundInWords(b spec.Bound, unit string) string {
	value := strconv.FormatInt(b.Value, 10)
	switch unit {
	case "%":
		value = percent(b.Value)
	case "ns":
		value = time.Duration(b.Value).String()
	}
	if b.Tolerance != 0 {
		value += " ± " + boundInWords(spec.Bound{Relation: spec.Equal, Value: b.Tolerance}, unit)
	}
	if b.Relation == spec.Equal {
		return value
	}
	return string(b.Relation) + " " + value
}

// boundInProse is boundInWords without signs for the relation.
func boundInProse(b spec.Bound, unit string) string {
	relation := b.Relation
	b.Relation = spec.Equal
	formats := map[string]string{"<": "less than %s", "<=": "at most %s", ">": "more than %s", ">=": "%s or more"}
	return fmt.Sprintf(cmp.Or(formats[string(relation)], "%s"), boundInWords(b, unit))
}

// doubtsInProse name the figures of being in doubt.
var doubtsInProse = map[string]string{
	"longest": "longest time in doubt", "bystanders": "number of requests that meet a lock in doubt", "lock-time": "time that all locks together spend in doubt",
}

// waitInProse names the figure that an expectation on waits bounds.
func waitInProse(e spec.WaitExpectation) string {
	who := e.Kind.Plural()
	switch {
	case e.Since != "":
		return fmt.Sprintf("time from %q until %s of the nodes have %q", e.Since, percent(cmp.Or(e.Of, spec.Whole)), e.Until)
	case e.Of != 0:
		who = percent(e.Of) + " of the " + who
	}
	return strings.TrimSuffix("longest wait of "+who+" at "+e.Side, " at ")
}

// percent formats a share given in millionths.
func percent(millionths int64) string {
	text := fmt.Sprintf("%d.%04d", millionths/10_000, millionths%10_000)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".") + "%"
}

// sideInWords names operations by their side and kind; "" stands for all.
func sideInWords(side string, kind spec.OperationKind) string {
	words := "every side"
	if side != "" {
		words = "side " + side
	}
	if kind != "" {
		words += ", " + kind.Plural()
	}
	return words
}

// waitInWords names what waits.
func waitInWords(e spec.WaitExpectation) string {
	words := sideInWords(e.Side, e.Kind)
	if e.Since != "" {
		words = string(e.Until) + " after " + string(e.Since)
	}
	if e.Of != 0 {
		words += ", " + percent(e.Of)
	}
	return words
}

// conditionInWords says what must happen.
func conditionInWords(c spec.Condition, run *spec.Run) string {
	var words []string
	switch {
	case c.Note != "":
		words = append(words, "note "+string(c.Note))
	case c.Operation != "":
		words = append(words, "operation "+string(c.Operation))
	case c.Fault != "":
		words = append(words, "fault "+string(c.Fault))
	default:
		words = append(words, "acknowledged write lost")
	}
	if c.Text != "" {
		words = append(words, strconv.Quote(c.Text))
	}
	if c.Node != 0 {
		words = append(words, "at "+run.Cluster.Nodes[c.Node-1].Name)
	}
	if c.Side != "" {
		words = append(words, "on side "+c.Side)
	}
	if c.Client != 0 {
		words = append(words, "of "+run.Clients[c.Client-1].Name)
	}
	if c.Value != nil {
		words = append(words, "of value "+strconv.Quote(*c.Value))
	}
	if c.Outcome != "" {
		words = append(words, "with outcome "+c.Outcome)
	}
	if c.During != spec.Always {
		words = append(words, "during "+string(c.During))
	}
	return strings.Join(words, " ")
}

// rounded drops the insignificant digits of a duration.
func rounded(d time.Duration) time.Duration {
	if d >= 10*time.Millisecond {
		return d.Round(time.Millisecond)
	}
	return d.Round(10 * time.Microsecond)
}

// times says how often something happened.
func times(n int64) string {
	switch n {
	case 0:
		return "never"
	case 1:
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}
