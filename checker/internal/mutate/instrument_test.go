package main

import "testing"

func TestInstrument(t *testing.T) {
	for statement, want := range map[string]string{
		"a := b":                  "a := b",
		"protocols.Assert(a < b)": "protocols.Assert(a < b)",
		"a++":                     "if !isMutant(1) { a++ }",
		"return a <= b":           "return (a <= b && !(a == b && isMutant(1)))",
		"return a && b":           "return ((a) || isMutant(1)) && ((b) || isMutant(2))",
		"if a < b {}":             "if (((((a < b || a == b && isMutant(3))) && !isMutant(2))) != isMutant(1)) {}",
	} {
		const head, tail = "package p\nfunc f() { ", " }\n"
		if got, _, err := instrument("p.go", []byte(head+statement+tail), nil); err != nil || got != head+want+tail {
			t.Errorf("%s becomes %q (%v), want %s", statement, got, err, want)
		}
	}
}
