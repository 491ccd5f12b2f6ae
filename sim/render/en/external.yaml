external.halted: "{{.Node}} was halted at {{.Time}}: {{.Reason}}"
external.rule-broken: "At {{.Time}}, {{.Node}} {{.Text}}"
external.pause: "pauses a goroutine for {{.Length}} at {{.Line}}"
