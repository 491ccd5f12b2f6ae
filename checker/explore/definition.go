package explore

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
)

// Definition describes a family of models that users select by name and configure with parameters.
type Definition struct {
	// Name is the name by which users select the model.
	Name string
	// Summary describes the model in one line.
	Summary string
	// Parameters lists the parameters that the model accepts.
	Parameters []Parameter
	// New builds the model from validated values for all parameters.
	New func(Values) (Model, error)
}

// Parameter describes one parameter of a model. Its value is an integer from Min to Max, one of
// Choices, or free-form text.
type Parameter struct {
	// Name is the name by which users set the parameter.
	Name string
	// Default is the value that applies if the user sets none.
	Default string
	// Help describes the parameter in one line.
	Help string
	// Min is the smallest value of an integer parameter.
	Min int
	// Max is the largest value of an integer parameter.
	Max int
	// Choices lists the allowed values. It is nil for integers and free-form text.
	Choices []string
	// IsFreeForm is true if Build accepts any text, and leaves validation to Definition.New.
	IsFreeForm bool
}

// Values maps the name of each parameter of a model to its value, as text.
type Values map[string]string

// Int returns the value of the named integer parameter of a model. It panics if the value is not an
// integer, which cannot happen once the values have been validated.
func (v Values) Int(name string) int {
	n, err := strconv.Atoi(v[name])
	if err != nil {
		panic("explore: the parameter " + name + " was not checked")
	}
	return n
}

// IntParameter returns an integer parameter with the given default and inclusive range.
func IntParameter(name string, defaultValue, minValue, maxValue int, help string) Parameter {
	return Parameter{Name: name, Default: strconv.Itoa(defaultValue), Min: minValue, Max: maxValue, Help: help}
}

// Build returns the model for the given parameter values, and the values of all parameters
// including defaults. It returns a *ParameterError if a name is unknown or a value is invalid.
func (e *Definition) Build(given map[string]string) (Model, Values, error) {
	values, about := Values{}, map[string]Parameter{}
	var names []string
	for _, p := range e.Parameters {
		values[p.Name], about[p.Name], names = p.Default, p, append(names, p.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		p, known := about[name]
		value := given[name]
		wrong := &ParameterError{Model: e.Name, Name: name, Value: value, Found: strconv.Quote(value), Hint: p.describe()}
		if strings.Contains(value, "=") {
			wrong.Hint = "each parameter has a --set of its own"
		}
		switch n, err := strconv.Atoi(value); {
		case !known:
			wrong.Found, wrong.Hint = fmt.Sprintf("the unknown parameter %q", name), ""
			return nil, nil, wrong.withChoices(name, names)
		case p.IsFreeForm || slices.Contains(p.Choices, value):
			values[name] = value
		case p.Choices != nil:
			return nil, nil, wrong.withChoices(value, p.Choices)
		case err != nil || n < p.Min || n > p.Max:
			wrong.Expected = fmt.Sprintf("a whole number from %d to %d", p.Min, p.Max)
			return nil, nil, wrong
		default:
			values[name] = strconv.Itoa(n) // This normalizes "03" to "3".
		}
	}
	model, err := e.New(values)
	if refused, ok := errors.AsType[*protocols.ParameterError](err); ok {
		return nil, nil, &ParameterError{
			Model: e.Name, Name: refused.Name, Value: refused.Value,
			Found: strconv.Quote(refused.Value), Expected: refused.Must, Hint: about[refused.Name].describe(),
		}
	} else if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", e.Name, err)
	}
	return model, values, nil
}

// ParameterError reports an unknown parameter name or an invalid value for a model.
type ParameterError struct {
	// Model is the name of the model.
	Model string
	// Name is the name of the parameter.
	Name string
	// Value is the rejected value.
	Value string
	// Found describes the invalid input.
	Found string
	// Expected describes the valid inputs.
	Expected string
	// Hint suggests a fix, or is "".
	Hint string
}

// Error implements error.
func (w *ParameterError) Error() string {
	return fmt.Sprintf("%s: %s=%s: found %s, expected %s", w.Model, w.Name, w.Value, w.Found, w.Expected)
}

// withChoices adds help to the error w and returns w. rejected is the parameter name or value that
// the user gave. The error then lists the allowed ones, and suggests the closest match.
func (w *ParameterError) withChoices(rejected string, allowed []string) error {
	if w.Expected = "one of " + strings.Join(allowed, ", "); len(allowed) == 0 {
		w.Expected = "no parameter, because this model has none"
	}
	if nearest := hint.Nearest(rejected, allowed); nearest != "" {
		w.Hint = fmt.Sprintf("did you mean %q?", nearest)
	}
	return w
}

// describe returns the parameter's name, help text and default, for the hint in an error message.
// It returns "" for the zero Parameter.
func (p Parameter) describe() string {
	if p.Name == "" {
		return ""
	}
	return fmt.Sprintf("%s: %s; default %q", p.Name, p.Help, p.Default)
}
