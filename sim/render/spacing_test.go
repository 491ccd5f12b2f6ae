package render

import (
	"testing"

	"quorumlab/protocols/i18n"
)

func TestChineseSpacingDependsOnTheValues(t *testing.T) {
	for at, want := range map[string]string{
		"在第 1 步": "陈旧读：甲  乙，而 A 的写入在第 1 步就已完成。",
		"在 6 s":  "陈旧读：甲  乙，而 A 的写入在 6 s 就已完成。",
	} {
		m := i18n.New("history.linearizable.stale-read", "Event", "甲  乙", "Write", "A 的写入", "At", at)
		if got := In("zh", m); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
