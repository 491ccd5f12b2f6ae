package tcp

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// logWindow is the period over which a rate-limited log counts its lines. The count starts again
// with each period.
const logWindow = 5 * time.Second

// LimitedLog writes one kind of log line at a bounded rate, for events that come in floods. In each
// window of 5 s it logs the first few events, and then one line with the number of the others. Any
// goroutine may use it.
type LimitedLog struct {
	log     *slog.Logger
	level   slog.Level
	message string
	// burst is the maximum number of events that are logged in one window of 5 s.
	burst int

	mu sync.Mutex
	// count is the number of events, logged or not, in the current window of 5 s. It is 0 if no
	// window has begun.
	count int
}

// NewLimitedLog returns a rate-limited logger for one kind of event. Each event is written to the
// given log with the given level and message. burst is the largest number of events that are logged
// within 5 s.
func NewLimitedLog(log *slog.Logger, level slog.Level, message string, burst int) *LimitedLog {
	return &LimitedLog{log: log, level: level, message: message, burst: burst}
}

// Log writes l's fixed message to the log, with attributes in the form that slog takes. To prevent
// a flood, it writes at most l.burst lines in each window of 5 s, and only counts further calls.
func (l *LimitedLog) Log(attributes ...any) {
	l.mu.Lock()
	l.count++
	count := l.count
	l.mu.Unlock()
	if count == 1 {
		time.AfterFunc(logWindow, l.Flush)
	}
	if count <= l.burst {
		l.log.Log(context.Background(), l.level, l.message, shorten(attributes)...)
	}
}

// maxAttributeBytes is the length at which a LimitedLog cuts a text. An error of TLS, for example, may
// quote tens of kilobytes that an unauthenticated caller has sent.
const maxAttributeBytes = 512

// shorten returns a copy of the attributes of a log line in which long strings and errors are cut.
func shorten(attributes []any) []any {
	attributes = slices.Clone(attributes)
	for i, attribute := range attributes {
		text, _ := attribute.(string)
		if err, ok := attribute.(error); ok {
			text = err.Error()
		}
		if len(text) > maxAttributeBytes {
			attributes[i] = text[:maxAttributeBytes] + "..."
		}
	}
	return attributes
}

// Flush ends the current period of rate limiting early, and logs how many events of that period
// were left out.
func (l *LimitedLog) Flush() {
	l.mu.Lock()
	suppressed := l.count - l.burst
	l.count = 0
	l.mu.Unlock()
	if suppressed > 0 {
		l.log.Log(context.Background(), l.level, l.message+" (repeated)", "suppressed", suppressed)
	}
}
