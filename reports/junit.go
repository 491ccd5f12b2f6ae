package reports

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"quorumlab/checker/verdict"
)

// junitSuite is a suite of cases, or the suite of all suites.
type junitSuite struct {
	XMLName  xml.Name
	Name     string       `xml:"name,attr"`
	Tests    int          `xml:"tests,attr"`
	Failures int          `xml:"failures,attr"`
	Skipped  int          `xml:"skipped,attr"`
	Suites   []junitSuite `xml:"testsuite"`
	Cases    []junitCase  `xml:"testcase"`
}

type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Failure *junitMessage `xml:"failure,omitempty"`
	Skipped *junitMessage `xml:"skipped,omitempty"`
}

type junitMessage struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// JUnit writes junit.xml: a suite per row, a case per verdict and per violated invariant,
// and one for bugs in the lab. Unknown verdicts count as skipped.
func (r *Report) JUnit(w io.Writer) error {
	all := junitSuite{XMLName: xml.Name{Local: "testsuites"}, Name: "quorumlab report"}
	for i := range r.Rows {
		row := &r.Rows[i]
		suite := junitSuite{Name: row.ID}
		for v := range row.Verdicts {
			suite.add(verdictCase(row, &row.Verdicts[v]))
		}
		for _, name := range row.Failing {
			suite.add(junitCase{Class: row.ID, Name: "invariant " + name, Failure: &junitMessage{Message: "violated"}})
		}
		all.addAll(suite)
	}
	lab := junitSuite{Name: "the lab itself"}
	c := junitCase{Class: "lab", Name: "nothing that cannot be"}
	if len(r.Bugs) > 0 {
		c.Failure = &junitMessage{Message: fmt.Sprintf("%d bugs", len(r.Bugs)), Text: strings.Join(r.Bugs, ", ")}
	}
	lab.add(c)
	all.addAll(lab)
	data, err := xml.MarshalIndent(all, "", "  ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, data)
	}
	return err
}

func verdictCase(row *RowReport, v *VerdictReport) junitCase {
	c := junitCase{Class: row.ID, Name: v.Model}
	switch v.Verdict {
	case verdict.Violated:
		c.Failure = &junitMessage{Message: v.words(), Text: v.Witness.Words + "\n" + v.Witness.Command}
	case verdict.Unknown:
		c.Skipped = &junitMessage{Message: v.words(), Text: v.Why}
	}
	return c
}

func (s *junitSuite) add(c junitCase) {
	s.Tests++
	if c.Failure != nil {
		s.Failures++
	}
	if c.Skipped != nil {
		s.Skipped++
	}
	s.Cases = append(s.Cases, c)
}

func (s *junitSuite) addAll(suite junitSuite) {
	s.Tests, s.Failures, s.Skipped = s.Tests+suite.Tests, s.Failures+suite.Failures, s.Skipped+suite.Skipped
	s.Suites = append(s.Suites, suite)
}
