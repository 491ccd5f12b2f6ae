package render

import (
	"fmt"
	"strings"
	"time"
)

// Duration formats a time or a duration for people: "7.0 s", "5.282 s", "12.5 ms", "300 µs".
// Seconds keep their milliseconds, because the events of a run are often that close together.
func Duration(d time.Duration) string {
	switch size := d.Abs(); {
	case d == 0:
		return "0 s"
	case d < 0:
		return "-" + Duration(size)
	case size < time.Microsecond:
		return fmt.Sprintf("%d ns", d)
	case size.Round(time.Microsecond) < time.Millisecond:
		return fmt.Sprintf("%d µs", d.Round(time.Microsecond).Microseconds())
	case size.Round(100*time.Microsecond) < time.Second:
		tenths := d.Round(100*time.Microsecond).Microseconds() / 100
		return strings.TrimSuffix(fmt.Sprintf("%d.%d", tenths/10, tenths%10), ".0") + " ms"
	}
	ms := d.Round(time.Millisecond).Milliseconds()
	fraction := strings.TrimRight(fmt.Sprintf("%03d", ms%1000), "0")
	if fraction == "" {
		fraction = "0"
	}
	return fmt.Sprintf("%d.%s s", ms/1000, fraction)
}
