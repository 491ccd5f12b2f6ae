package zkrecipe

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	cron "github.com/netresearch/go-cron"

	"quorumlab/protocols/recipes"
)

const (
	// searchYears is the longest time from one February 29 to the next on the same day of the week.
	searchYears = 40
	// minCorrection is the change of the clocks from which cron(8) simply follows the new time.
	minCorrection = 3 * time.Hour
)

// ParseSchedule parses the times of a line of crontab(5), such as "30 3 * * *", or an interval such as "@every 90s".
// It rejects a schedule that is never due, or that depends on a TZ which names no zone.
func ParseSchedule(at string) (recipes.Schedule, error) {
	fields := strings.Fields(at)
	if len(fields) == 0 {
		return nil, errors.New("give the times at which the job is due")
	}
	if n := len(fields); n >= 5 { // Only a star that begins a day field makes both days count. The library takes any for that.
		fields[n-3] = strings.ReplaceAll(fields[n-3], ",*", ",1-31")
		fields[n-1] = strings.ReplaceAll(fields[n-1], ",*", ",0-6")
	}
	// DSTSkip leaves the changes of the clocks to fixedTimes. The library would run 02:30 at 03:30, and twice in autumn.
	const options = cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Descriptor |
		cron.DowOrDom | cron.StepWildcard | cron.LenientSteps | cron.DowStepToSaturday | cron.EveryRoundUp | cron.DSTSkip
	times, err := cron.MustNewParser(options).WithMaxSearchYears(searchYears).Parse(strings.Join(fields, " "))
	if err != nil {
		return nil, err
	}
	spec, hasZone := times.(*cron.SpecSchedule)
	if tz, isSet := os.LookupEnv("TZ"); hasZone && isSet && spec.Location == time.Local {
		if spec.Location, err = loadZone(strings.TrimPrefix(tz, ":")); err != nil {
			return nil, fmt.Errorf("TZ=%s must name a zone of this machine, such as Asia/Tokyo or UTC: %w", tz, err)
		}
	}
	if hasZone && !hasWildcardTime(fields) {
		times = fixedTimes{spec, spec.Location}
		spec.Location = time.Local // For the library, that stands for the zone of the time that it is given.
	}
	if times.Next(time.Now()).IsZero() {
		return nil, errors.New("there is no such date")
	}
	return cronSchedule{times}, nil
}

// loadZone loads a zone by its name or its file. time.Local would be UTC if that fails, as it does for POSIX's form JST-9.
func loadZone(name string) (*time.Location, error) {
	if !filepath.IsAbs(name) {
		return time.LoadLocation(name)
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	return time.LoadLocationFromTZData(name, data)
}

// hasWildcardTime reports whether the minute or the hour of a valid schedule begins with a star.
func hasWildcardTime(fields []string) bool {
	if len(fields) < 5 {
		return fields[len(fields)-1] == "@hourly"
	}
	minute, hour := fields[len(fields)-5], fields[len(fields)-4] // A time zone may precede them.
	return strings.ContainsAny(minute[:1]+hour[:1], "*?")
}

// cronSchedule adapts a crontab schedule to recipes.Schedule, whose times are durations since the
// Unix epoch.
type cronSchedule struct{ cron.Schedule }

// Next returns the first time later than t at which the job is due.
func (c cronSchedule) Next(t time.Duration) time.Duration {
	return time.Duration(c.Schedule.Next(time.Unix(0, int64(t))).UnixNano())
}

// fixedTimes is the schedule of a job with a particular hour and minute. As in cron(8), a time that the clocks skip
// is due when they have jumped, and one that they repeat is due only the first time.
type fixedTimes struct {
	// matches yields every instant at which the clocks show one of the times.
	matches cron.Schedule
	zone    *time.Location
}

// Next returns the first time later than t at which the job is due, or the zero time if there is none.
func (f fixedTimes) Next(t time.Time) time.Time {
	due := f.matches.Next(t.In(f.zone))
	for change, shift := lastClockChange(due); shift < 0 && due.Before(change.Add(-shift)); change, shift = lastClockChange(due) {
		due = f.matches.Next(due)
	}
	end := due
	if due.IsZero() { // The clocks may skip each of the times.
		end = t.In(f.zone).AddDate(searchYears, 0, 0)
	}
	for change, shift := lastClockChange(end); change.After(t); change, shift = lastClockChange(change.Add(-time.Second)) {
		before := change.Add(-time.Second)
		if unshifted := f.matches.Next(before.In(time.FixedZone(before.Zone()))); !unshifted.IsZero() && unshifted.Before(change.Add(shift)) {
			due = change
		}
	}
	return due
}

// lastClockChange returns when the offset that t has came into force, and how far the clocks moved forward then.
// The shift is 0 for a correction.
func lastClockChange(t time.Time) (change time.Time, shift time.Duration) {
	change, _ = t.ZoneBounds()
	_, before := change.Add(-time.Second).Zone()
	_, after := change.Zone()
	if shift = time.Duration(after-before) * time.Second; shift.Abs() >= minCorrection {
		return change, 0
	}
	return change, shift
}
