external.halted: "{{.Node}} was halted at {{.Time}}: {{.Reason}}"
