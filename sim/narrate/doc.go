// Package narrate describes the steps of a run for people. The stepper, the scripted protocol
// tests, the event log of a scenario and the model checker's counterexamples all use a
// [Narrator], so that the same event reads the same everywhere: a client's write is "write x=1",
// and a delivery is "n2 receives from n1: Ack{Epoch: 3}".
//
// Events, effects, faults and notes are returned as messages (package protocols/i18n), which
// package sim/render puts into a language. Values, such as the content of a protocol message,
// are strings that are the same in every language.
package narrate
