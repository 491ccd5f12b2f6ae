package modeldef

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/hint"
)

// Definition is a model by name, with parameters.
type Definition struct {
	Name, Summary string
	Parameters    []Parameter
	// New builds the model from validated values for all parameters.
	New func(Values) (explore.Model, error)
}

// Parameter is a parameter of a model: a number from Min to Max, or one of the
// Choices.
type Parameter struct {
	Name, Default, Help string
	Min, Max            int
	Choices             []string
	// IsFreeForm: the model itself judges the value.
	IsFreeForm bool
}

// Values holds the value of each parameter by name.
type Values map[string]string

// Int returns the value of a parameter that is a number.
func (v Values) Int(name string) int {
	n, err := strconv.Atoi(v[name])
	if err != nil {
		panic("explore: the parameter " + name + " was not checked")
	}
	return n
}

// IntParameter returns a parameter that is a number.
func IntParameter(name string, standard, least, most int, help string) Parameter {
	return Parameter{Name: name, Default: strconv.Itoa(standard), Min: least, Max: most, Help: help}
}

// Build builds the model with the given parameters and returns the values of all parameters.
// If one is unknown or has a value that it cannot take, the error is a *ParameterError.
func (e *Definition) Build(set map[string]string) (explore.Model, Values, error) {
	values, about := Values{}, map[string]Parameter{}
	var names []string
	for _, p := range e.Parameters {
		values[p.Name], about[p.Name], names = p.Default, p, append(names, p.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(set)) {
		p, known := about[name]
		value := set[name]
		wrong := &ParameterError{Model: e.Name, Name: name, Value: value, Found: strconv.Quote(value), Hint: p.about()}
		if strings.Contains(value, "=") {
			wrong.Hint = "each parameter has a --set of its own"
		}
		switch n, err := strconv.Atoi(value); {
		case !known:
			wrong.Found, wrong.Hint = fmt.Sprintf("the unknown parameter %q", name), ""
			return nil, nil, wrong.among(name, names)
		case p.IsFreeForm || slices.Contains(p.Choices, value):
			values[name] = value
		case p.Choices != nil:
			return nil, nil, wrong.among(value, p.Choices)
		case err != nil || n < p.Min || n > p.Max:
			wrong.Expected = fmt.Sprintf("a whole number from %d to %d", p.Min, p.Max)
			return nil, nil, wrong
		default:
			values[name] = strconv.Itoa(n) // as it is written: 3 for 03
		}
	}
	model, err := e.New(values)
	if refused, ok := errors.AsType[*protocols.ParameterError](err); ok {
		return nil, nil, &ParameterError{
			Model: e.Name, Name: refused.Name, Value: refused.Value,
			Found: strconv.Quote(refused.Value), Expected: refused.Must, Hint: about[refused.Name].about(),
		}
	} else if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", e.Name, err)
	}
	return model, values, nil
}

// ParameterError reports an unknown parameter name or an invalid value for a model.
type ParameterError struct {
	Model, Name, Value string
	// Found says what was found, Expected what is allowed there; Hint suggests a fix, or is
	// "".
	Found, Expected, Hint string
}

// Error implements error.
func (w *ParameterError) Error() string {
	return fmt.Sprintf("%s: %s=%s: found %s, expected %s", w.Model, w.Name, w.Value, w.Found, w.Expected)
}

// among completes the error for a word that is none of the allowed ones.
func (w *ParameterError) among(word string, allowed []string) error {
	if w.Expected = "one of " + strings.Join(allowed, ", "); len(allowed) == 0 {
		w.Expected = "none, for it has none"
	}
	if nearest := hint.Nearest(word, allowed); nearest != "" {
		w.Hint = fmt.Sprintf("did you mean %q?", nearest)
	}
	return w
}

// about tells what the parameter is for; the zero Parameter has nothing to tell.
func (p Parameter) about() string {
	if p.Name == "" {
		return ""
	}
	return fmt.Sprintf("%s: %s; default %q", p.Name, p.Help, p.Default)
}
