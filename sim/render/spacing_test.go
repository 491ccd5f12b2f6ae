package render

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols/i18n"
)

func TestChineseSpacingDependsOnTheValues(t *testing.T) {
	for at, want := range map[string]string{
		"在第 1 步": "陈旧读：甲  乙，而 A 的写入在第 1 步就已完成。",
		"在 6 s":  "陈旧读：甲  乙，而 A 的写入在 6 s 就已完成。",
	} {
		values := markSeams(map[string]any{"Event": "甲  乙", "Write": "A 的写入", "At": at})
		text := fmt.Sprintf("陈旧读：%s，而%s%s 就已完成。", values["Event"], values["Write"], values["At"])
		if got := spaceSeams(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// The Chinese conjunction is a Chinese word, so its spacing must differ between the two scripts.
func TestInCorrectsChineseSpacing(t *testing.T) {
	latin, han := In("zh", i18n.And("a", "b")), In("zh", i18n.And("甲", "乙"))
	if !strings.HasPrefix(latin, "a ") || strings.HasPrefix(han, "甲 ") || strings.Contains(latin+han, seam) {
		t.Errorf("got %q and %q", latin, han)
	}
}
