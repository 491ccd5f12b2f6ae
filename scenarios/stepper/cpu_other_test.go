//go:build !unix

package stepper_test

import "time"

var started = time.Now()

// processorTime returns the elapsed time, because this system does not report CPU time.
func processorTime() time.Duration { return time.Since(started) }
