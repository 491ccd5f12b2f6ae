// Package reports derives from the figures of a run the trade-off that it made: which
// requests were answered on which side, and what was given up for that. Nothing is
// claimed about a protocol in general; every statement was measured in the run at hand.
//
// It only reads the results of scenarios, and may import scenarios, scenarios/spec,
// checker/… and sim/trace.
package reports
