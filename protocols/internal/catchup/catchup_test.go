package catchup

import "testing"

func TestNodeIsKeptWhileItMakesProgress(t *testing.T) {
	const limit, ticks = 10, 200
	for name, c := range map[string]struct {
		// step reports what the node has done by a tick, and returns its lag.
		step   func(p *Progress, tick int) int
		isKept bool
	}{
		"a long transfer":        {func(p *Progress, tick int) int { p.OnParts(uint32(tick)); return 1000 * tick }, true},
		"the same part again":    {func(p *Progress, _ int) int { p.OnParts(1); return 0 }, false},
		"a transfer under flood": {func(p *Progress, tick int) int { p.OnParts(uint32(tick)); return tick << 20 }, false},
		"gaining slowly":         {func(p *Progress, tick int) int { p.OnIndex(uint64(tick)); return 1e6 - tick }, true},
		"falling behind":         {func(p *Progress, tick int) int { p.OnIndex(uint64(tick)); return 1e5 * tick }, false},
		"stuck with a small lag": {func(p *Progress, _ int) int { p.OnIndex(1); return 100 }, false},
		"idle":                   {func(p *Progress, _ int) int { p.OnIndex(1); return 0 }, true},
	} {
		p := Begin(1, true)
		for tick := 1; tick <= ticks && p.IsHeld; tick++ {
			p.Tick(Lag{Bytes: c.step(&p, tick), Tolerance: 16 << 10}, limit)
		}
		if p.IsHeld != c.isKept {
			t.Errorf("%s: it ends with %+v", name, p)
		}
	}
}
