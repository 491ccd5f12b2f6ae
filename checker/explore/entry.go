package explore

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/hint"
)

// Entry is a model by name, with parameters.
type Entry struct {
	Name, Summary string
	Parameters    []Parameter
	// New builds the model from validated values for all parameters.
	New func(Values) (Model, error)
}

// Parameter is a parameter of a model: a number from Min to Max, or one of the
// Choices.
type Parameter struct {
	Name, Default, Help string
	Min, Max            int
	Choices             []string
	// Free: the model itself judges the value.
	Free bool
}

// Values holds the value of each parameter by name.
type Values map[string]string

// Number returns the value of a parameter that is a number.
func (v Values) Number(name string) int {
	n, err := strconv.Atoi(v[name])
	if err != nil {
		panic("explore: the parameter " + name + " was not checked")
	}
	return n
}

// Count returns a parameter that is a number.
func Count(name string, standard, least, most int, help string) Parameter {
	return Parameter{Name: name, Default: strconv.Itoa(standard), Min: least, Max: most, Help: help}
}

// Make builds the model with the given parameters and returns the values of all parameters.
func (e *Entry) Make(set map[string]string) (Model, Values, error) {
	if err := e.Check(set); err != nil {
		return nil, nil, err
	}
	values := Values{}
	for _, p := range e.Parameters {
		values[p.Name] = p.Default
	}
	for name, value := range set {
		values[name] = value
		if n, err := strconv.Atoi(value); err == nil && e.parameter(name).counts() {
			values[name] = strconv.Itoa(n) // as it is written: 3 for 03
		}
	}
	model, err := e.New(values)
	if err != nil {
		return nil, nil, e.refused(err)
	}
	return model, values, nil
}

// parameter returns the parameter of a name, nil if there is none.
func (e *Entry) parameter(name string) *Parameter {
	at := slices.IndexFunc(e.Parameters, func(p Parameter) bool { return p.Name == name })
	if at < 0 {
		return nil
	}
	return &e.Parameters[at]
}

// counts reports whether a parameter is a number.
func (p *Parameter) counts() bool { return !p.Free && p.Choices == nil }

// Check validates the given values individually: it reports an unknown parameter name or a
// value that a parameter cannot take.
func (e *Entry) Check(set map[string]string) error {
	var names []string
	for _, p := range e.Parameters {
		names = append(names, p.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(set)) {
		p := e.parameter(name)
		if p == nil {
			unknown := &WrongParameter{
				Model: e.Name, Name: name, Value: set[name],
				Found: fmt.Sprintf("the unknown parameter %q", name), Expected: "one of " + strings.Join(names, ", "),
			}
			if len(names) == 0 {
				unknown.Expected = "none, for it has none"
			}
			if nearest := hint.Nearest(name, names); nearest != "" {
				unknown.Hint = fmt.Sprintf("did you mean %q?", nearest)
			}
			return unknown
		}
		if wrong := p.check(set[name]); wrong != nil {
			wrong.Model = e.Name
			return wrong
		}
	}
	return nil
}

// refused names the parameter that a protocol rejects, if that is the error.
func (e *Entry) refused(err error) error {
	var wrong *protocols.ParameterError
	if !errors.As(err, &wrong) {
		return fmt.Errorf("%s: %w", e.Name, err)
	}
	refused := &WrongParameter{
		Model: e.Name, Name: wrong.Name, Value: wrong.Value, Found: strconv.Quote(wrong.Value), Expected: wrong.Must,
	}
	if p := e.parameter(wrong.Name); p != nil {
		refused.Hint = p.about()
	}
	return refused
}

// WrongParameter reports an unknown parameter name or an invalid value for a model.
type WrongParameter struct {
	Model, Name, Value string
	// Found says what was found, Expected what is allowed there; Hint suggests a fix, or is
	// "".
	Found, Expected, Hint string
}

// Error implements error.
func (w *WrongParameter) Error() string {
	return fmt.Sprintf("%s: %s=%s: found %s, expected %s", w.Model, w.Name, w.Value, w.Found, w.Expected)
}

// check tells what is wrong with a value, nil if nothing is.
func (p *Parameter) check(value string) *WrongParameter {
	wrong := &WrongParameter{Name: p.Name, Value: value, Found: strconv.Quote(value), Hint: p.about()}
	if strings.Contains(value, "=") {
		wrong.Hint = "each parameter has a --set of its own"
	}
	switch {
	case p.Free:
		return nil
	case p.Choices != nil:
		if slices.Contains(p.Choices, value) {
			return nil
		}
		wrong.Expected = "one of " + strings.Join(p.Choices, ", ")
		if nearest := hint.Nearest(value, p.Choices); nearest != "" {
			wrong.Hint = fmt.Sprintf("did you mean %q?", nearest)
		}
		return wrong
	}
	if n, err := strconv.Atoi(value); err == nil && n >= p.Min && n <= p.Max {
		return nil
	}
	wrong.Expected = fmt.Sprintf("a whole number from %d to %d", p.Min, p.Max)
	return wrong
}

// about tells what the parameter is for.
func (p *Parameter) about() string {
	return fmt.Sprintf("%s: %s; default %q", p.Name, p.Help, p.Default)
}
