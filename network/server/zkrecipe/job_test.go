package zkrecipe

import "testing"

// TestSchedulesThatAreNeverDue checks that ParseSchedule rejects malformed schedules and those
// without any due time.
func TestSchedulesThatAreNeverDue(t *testing.T) {
	for _, at := range []string{"", "TZ=UTC", "CRON_TZ=Asia/Shanghai", "0 0 30 2 *", "61 * * * *"} {
		if _, err := ParseSchedule(at); err == nil {
			t.Errorf("%q is taken for a time", at)
		}
	}
	if _, err := ParseSchedule("CRON_TZ=UTC 0 3 29 2 *"); err != nil {
		t.Error(err)
	}
}
