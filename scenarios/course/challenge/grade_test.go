package challenge

import (
	"strings"
	"testing"
)

// solution is a link to a shortest solution of the challenge async-failover.
const solution = "#challenge=async-failover&hints=2&moves=request.alice,timeout.n2.takeover,request.bob"

func TestGrade(t *testing.T) {
	grader := NewGrader(must(testLab()), builtinSet)
	for _, test := range []struct {
		name, text string
		solved     bool
		problem    string // a part of the error, or "" if there is none
	}{
		{"link", solution, true, ""},
		{"in a letter", "Dear Ada,\r\nsee <https://example.org/lab/index.html" + solution + ">.\r\nKim", true, ""},
		{"at the end of a sentence", "It is " + solution + ".", true, ""},
		{"escaped by a mail program", strings.ReplaceAll(solution, ",", "%2C"), true, ""},
		{"after the language", "#lang=zh&" + solution[1:], true, ""},
		{"UTF-16", "\xff\xfe" + strings.Join(strings.Split(solution, ""), "\x00"), true, ""},
		{"unfinished", strings.TrimSuffix(solution, ",request.bob"), false, ""},
		{"no moves", "#challenge=async-failover", false, ""},
		{"legal but in vain", "#challenge=async-failover&moves=timeout.n2.takeover,request.bob,request.alice", false, ""},
		{"claims success", "#challenge=async-failover&solved=true", false, `unknown parameter "solved"`},
		{"forbidden move", "#challenge=async-failover&moves=crash.n1,restart.n1", false, "move 2"},
		{"move after the goal", solution + ",crash.n1", false, "move 4"},
		{"moves of another challenge", strings.Replace(solution, "async-failover", "zab-stale-read", 1), false, "move 2"},
		{"unknown challenge", "#challenge=async-failove&moves=", false, "async-failover"},
		{"two challenges", solution + "&challenge=zab-stale-read", false, "more than once"},
		{"negative hints", "#challenge=async-failover&hints=-1", false, "hints"},
		{"bad escape", solution + "%zz", false, "damaged"},
		{"too many moves", solution + strings.Repeat(",x", maxMoves), false, "at most"},
		{"huge", solution + strings.Repeat(" ", MaxSubmissionBytes), false, "larger"},
		{"empty", "\n", false, "empty"},
		{"foreign", "%PDF-1.7\x00\xff", false, "no link"},
	} {
		grade := grader.Grade(strings.NewReader(test.text))[0]
		if grade.Solved != test.solved || (grade.Err == nil) != (test.problem == "") || grade.Err != nil && !strings.Contains(grade.Err.Error(), test.problem) {
			t.Errorf("%s: solved is %v, and the error is %v", test.name, grade.Solved, grade.Err)
		}
	}
}

func FuzzGrade(f *testing.F) {
	f.Add(solution)
	f.Add("#challenge=zab-early-ack&moves=crash.n3,restart.n1,timeout.n1.finalize,\x1b[2J")
	grader := NewGrader(must(testLab()), builtinSet)
	f.Fuzz(func(t *testing.T, text string) {
		grade := grader.Grade(strings.NewReader(text))[0]
		if grade.Solved && (grade.Err != nil || grade.Moves < grade.Challenge.Par) || grade.Err != nil && strings.Contains(grade.Err.Error(), "\x1b") {
			t.Errorf("the grade is %+v", grade)
		}
	})
}
