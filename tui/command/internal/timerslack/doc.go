// Package timerslack lets Linux end the sleeps of a server's threads a little later (see "timer
// slack" in prctl(2)).
//
// After every disk write, the Go runtime's monitor thread polls at intervals of 20 µs, which costs
// a busy server over a tenth of its throughput. The slack makes those intervals longer. That thread
// starts before any Go code, so it can only inherit the setting from before an exec.
package timerslack
