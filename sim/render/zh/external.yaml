external.halted: "{{.Node}} 在 {{.Time}} 被停止：{{.Reason}}"
external.rule-broken: "在 {{.Time}}，{{.Node}} 违反了规则：{{.Text}}"
external.pause: "在 {{.Line}} 处让一个 goroutine 暂停 {{.Length}}"
