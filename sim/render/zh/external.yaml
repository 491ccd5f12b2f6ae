external.halted: "{{.Node}} 在 {{.Time}} 被停止：{{.Reason}}"
