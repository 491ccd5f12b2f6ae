// Package reports compares protocols by what they give up under the same faults, in the terms of
// CAP, BASE and PACELC. Every statement in a report comes from its runs; none is a claim about a protocol
// in general. The package only aggregates: verdicts come from package checker, and measurements
// from checker/measure.
//
// A report is made in four steps:
//
//  1. [ComparisonRows] or [ScenarioRows] chooses the configurations, which are the report's rows.
//  2. [Collect] runs each phase of each row with each seed and leader. [MeasureRecordings] reads recorded
//     histories instead.
//  3. [Measurements.Summarize] aggregates the runs into a [Report].
//  4. [Measurements.Write] writes the report as HTML, Markdown, JSON and JUnit XML, with plots and
//     with a trace of each counterexample.
//
// The page begins with a screen that has the answer in one sentence, the inputs and one [Table]. Everything else is folded.
//
// All text is built from the messages in sim/render/*/report.yaml, and is rendered in the report's
// language when a file is written.
package reports
