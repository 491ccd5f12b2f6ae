package zkrecipe

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func TestSchedulesThatAreNeverDue(t *testing.T) {
	for _, at := range []string{"", " ", "TZ=UTC", "CRON_TZ=Asia/Shanghai", "0 0 30 2 *", "61 * * * *", "0 0 * * 8", "0 0 0 * * *", "@reboot", "@manual"} {
		if _, err := ParseSchedule(at); err == nil {
			t.Errorf("%q is taken for a time", at)
		}
	}
}

func TestSchedulesMeanWhatCronMeans(t *testing.T) {
	const layout = "2006-01-02T15:04Z07"
	// The first of the times is where the search begins. January 1, 2027 is a Friday.
	for _, c := range []struct{ zone, at, times string }{
		{"UTC", "0 0 * * 7", "2027-01-01T00:00Z 2027-01-03T00:00Z 2027-01-10T00:00Z"},
		{"UTC", "0 0 * * 6-7", "2027-01-01T00:00Z 2027-01-02T00:00Z 2027-01-03T00:00Z 2027-01-09T00:00Z"},
		{"UTC", "0\t0 * FEB Sat-Sun", "2027-01-01T00:00Z 2027-02-06T00:00Z 2027-02-07T00:00Z 2027-02-13T00:00Z"},
		{"UTC", "5-30/20 08 * * *", "2027-01-01T00:00Z 2027-01-01T08:05Z 2027-01-01T08:25Z 2027-01-02T08:05Z"},
		{"UTC", "*/90 * * * *", "2027-01-01T00:00Z 2027-01-01T01:00Z 2027-01-01T02:00Z"},
		{"UTC", "0 0 2,15 * mon", "2027-01-01T00:00Z 2027-01-02T00:00Z 2027-01-04T00:00Z 2027-01-11T00:00Z 2027-01-15T00:00Z"},
		{"UTC", "0 0 1-31/2 * mon", "2027-01-01T00:00Z 2027-01-03T00:00Z 2027-01-04T00:00Z"},
		{"UTC", "0 0 */2 * mon", "2027-01-01T00:00Z 2027-01-11T00:00Z 2027-01-25T00:00Z"}, // After a star, both days must match.
		{"UTC", "0 0 5,* * 3", "2027-01-01T00:00Z 2027-01-02T00:00Z 2027-01-03T00:00Z"},
		{"UTC", "0 0 4 * 1,*/6", "2027-01-01T00:00Z 2027-01-02T00:00Z 2027-01-03T00:00Z 2027-01-04T00:00Z 2027-01-09T00:00Z"},
		{"UTC", "0 0 *,5 * 3", "2027-01-01T00:00Z 2027-01-06T00:00Z"},
		{"UTC", "0 0 29 2 */7", "2027-01-01T00:00Z 2032-02-29T00:00Z 2060-02-29T00:00Z"},
		{"UTC", "@weekly", "2027-01-01T00:00Z 2027-01-03T00:00Z"},
		{"UTC", "@every 2m", "2027-01-01T00:01Z 2027-01-01T00:03Z"},

		{"Europe/Berlin", "30 2 * * *", "2027-03-27T02:30+01 2027-03-28T03:00+02 2027-03-29T02:30+02"},
		{"Europe/Berlin", "0,30 2,3 * * *", "2027-03-28T01:00+01 2027-03-28T03:00+02 2027-03-28T03:30+02 2027-03-29T02:00+02"},
		{"Europe/Berlin", "30 2 25-31 3 */7", "2027-01-01T00:00+01 2027-03-28T03:00+02 2028-03-26T03:00+02"},
		{"Europe/Berlin", "30 * * * *", "2027-03-28T01:30+01 2027-03-28T03:30+02"},
		{"Europe/Berlin", "*/30 2 * * *", "2027-03-28T01:00+01 2027-03-29T02:00+02"},
		{"Europe/Berlin", "30 2 * * *", "2027-10-31T01:00+02 2027-10-31T02:30+02 2027-11-01T02:30+01"},
		{"Europe/Berlin", "30 2 * * *", "2027-10-31T02:10+01 2027-11-01T02:30+01"},
		{"Europe/Berlin", "0 2,3 * * *", "2027-10-31T01:00+02 2027-10-31T02:00+02 2027-10-31T03:00+01"},
		{"Europe/Berlin", "*/30 2 * * *", "2027-10-31T02:00+02 2027-10-31T02:30+02 2027-10-31T02:00+01 2027-10-31T02:30+01"},
		{"Europe/Berlin", "@hourly", "2027-10-31T02:00+02 2027-10-31T02:00+01 2027-10-31T03:00+01"},
		{"Europe/Berlin", "@daily", "2028-12-30T12:00+01 2028-12-31T00:00+01 2029-01-01T00:00+01"},
		{"America/Havana", "@daily", "2025-03-08T00:00-05 2025-03-09T01:00-04 2025-03-10T00:00-04"},
		{"America/Havana", "@daily", "2025-11-01T00:00-04 2025-11-02T00:00-04 2025-11-03T00:00-05"},
		{"Pacific/Apia", "0 12 * * *", "2011-12-29T12:00-10 2011-12-31T12:00+14"}, // A jump of a day is a correction.
	} {
		schedule, err := ParseSchedule("CRON_TZ=" + c.zone + " " + c.at)
		if err != nil {
			t.Errorf("%q: %v", c.at, err)
			continue
		}
		var last time.Time
		for text := range strings.FieldsSeq(c.times) {
			want, err := time.Parse(layout, text)
			if err != nil {
				t.Fatal(err)
			}
			if !last.IsZero() {
				if got := time.Unix(0, int64(schedule.Next(time.Duration(last.UnixNano())))); !got.Equal(want) {
					t.Errorf("%q in %s is due at %s, want %s", c.at, c.zone, got.In(want.Location()).Format(layout), text)
				}
			}
			last = want
		}
	}
}

func TestTZIsObeyedOrRefused(t *testing.T) {
	const refused = -1
	for _, c := range []struct {
		tz, at string
		want   time.Duration
	}{
		{"JST-9", "0 20 * * *", refused},
		{"Asia/Nowhere", "* 20 * * *", refused},
		{t.TempDir() + "/missing", "@daily", refused},
		{"JST-9", "CRON_TZ=UTC 0 20 * * *", 20 * time.Hour},
		{"JST-9", "@every 1h", time.Hour},
		{"", "0 20 * * *", 20 * time.Hour},
		{"Asia/Tokyo", "0 20 * * *", 11 * time.Hour},
		{":Asia/Tokyo", "* 20 * * *", 11 * time.Hour},
	} {
		t.Setenv("TZ", c.tz)
		if schedule, err := ParseSchedule(c.at); (err != nil) != (c.want == refused) || err == nil && schedule.Next(0) != c.want {
			t.Errorf("TZ=%s and %q: %v, want %v", c.tz, c.at, err, c.want)
		}
	}
}
