// Package challenge lets a student break a protocol by hand. A [Challenge] is a data file that names
// a planted bug or a known weakness, a property to violate or a state to reach, and the moves that are allowed. In a
// [Game] the student delivers and drops messages, crashes and restarts nodes, fires timeouts and
// sends requests, until the checker reports the violation.
//
// A game runs on the model checker's model of the real nodes. A move is one step of that model,
// followed by all the steps that the challenge makes automatic, such as fsyncs. The model checker
// searches the same moves breadth first, which yields par, the length of a shortest solution, and a
// [Hint] in any position.
//
// A [Submission] is the name of a challenge and a list of moves, written as a link. It makes no
// claim: a [Grader] plays the moves again, and asks the checker.
//
// A [Set] holds the challenges of a course, which [Challenge.For] varies by student.
//
// The package reads no clock and opens no file.
package challenge
