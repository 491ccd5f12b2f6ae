package liveness

import "slices"

// Excuses maps the name of each row to whether a verdict can name it.
func Excuses() map[string]bool {
	names := map[string]bool{}
	for _, e := range excuses {
		names[e.name] = e.waives&(unanswered|failure|nodeFailure|lateAnswer|lateConnection) != 0 && e.waives&unserved == 0
	}
	return names
}

// WithoutExcuse calls run while the table lacks a row.
func WithoutExcuse(name string, run func()) {
	all := excuses
	defer func() { excuses = all }()
	excuses = slices.DeleteFunc(slices.Clone(all), func(e excuse) bool { return e.name == name })
	run()
}
