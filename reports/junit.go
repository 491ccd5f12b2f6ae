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
	for _, row := range r.Rows {
		var cases []junitCase
		for _, v := range row.Verdicts {
			c := junitCase{Class: row.ID, Name: v.Model}
			if v.Verdict == verdict.Violated {
				c.Failure = &junitMessage{v.words(), v.Witness.Words + "\n" + v.Witness.Command}
			} else if v.Verdict == verdict.Unknown {
				c.Skipped = &junitMessage{v.words(), v.Why}
			}
			cases = append(cases, c)
		}
		for _, name := range row.Failing {
			cases = append(cases, junitCase{Class: row.ID, Name: "invariant " + name, Failure: &junitMessage{Message: "violated"}})
		}
		all.add(row.ID, cases...)
	}
	lab := junitCase{Class: "lab", Name: "no impossible result"}
	if len(r.Bugs) > 0 {
		lab.Failure = &junitMessage{fmt.Sprintf("%d bugs", len(r.Bugs)), strings.Join(r.Bugs, ", ")}
	}
	all.add("the lab itself", lab)
	data, err := xml.MarshalIndent(all, "", "  ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, data)
	}
	return err
}

// add adds a suite of cases.
func (s *junitSuite) add(name string, cases ...junitCase) {
	suite := junitSuite{Name: name, Tests: len(cases), Cases: cases}
	for _, c := range cases {
		if c.Failure != nil {
			suite.Failures++
		} else if c.Skipped != nil {
			suite.Skipped++
		}
	}
	s.Tests, s.Failures, s.Skipped = s.Tests+suite.Tests, s.Failures+suite.Failures, s.Skipped+suite.Skipped
	s.Suites = append(s.Suites, suite)
}
