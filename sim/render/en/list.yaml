# How two items of a list are joined.
list.comma: "{{.First}}, {{.Second}}"
list.and: "{{.First}} and {{.Second}}"
list.or: "{{.First}} or {{.Second}}"
list.clauses: "{{.First}}; {{.Second}}"
list.sentences: "{{.First}} {{.Second}}"
# What replaces the middle of a long value.
list.omitted-bytes: "…[{{.Bytes}} bytes]…"
