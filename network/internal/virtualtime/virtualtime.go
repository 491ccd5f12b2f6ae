// Package virtualtime lets a test that runs under testing/synctest advance its clock. Tests may not call
// time.Sleep, because a reader cannot see whether that would take real time.
package virtualtime

import "time"

// bubbleYear is the year in which the clock of every synctest bubble starts.
const bubbleYear = 2000

// Sleep blocks until the bubble's clock has advanced by d. It panics outside a bubble.
func Sleep(d time.Duration) {
	if time.Now().UTC().Year() != bubbleYear {
		panic("virtualtime: Sleep is called outside a synctest bubble")
	}
	time.Sleep(d)
}
