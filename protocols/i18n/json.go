package i18n

import (
	"encoding/json"
	"fmt"
)

// messageJSON is the JSON form of a Message that has an ID.
type messageJSON struct {
	Text string    `json:"text,omitempty"`
	ID   string    `json:"id"`
	Args []argJSON `json:"args,omitempty"`
}

// argJSON is the JSON form of an Arg. Exactly one of the pointers is set.
type argJSON struct {
	Name        string   `json:"name,omitempty"`
	Value       *Message `json:"value,omitempty"`
	Number      *int64   `json:"number,omitempty"`
	Nanoseconds *int64   `json:"nanoseconds,omitempty"`
	Step        *int64   `json:"step,omitempty"`
}

// MarshalJSON encodes a message that has no ID as a JSON string. It encodes any other message as an
// object with the keys "text", "id" and "args".
func (m Message) MarshalJSON() ([]byte, error) {
	if m.ID == "" {
		return json.Marshal(m.Text)
	}
	object := messageJSON{Text: m.Text, ID: m.ID}
	for _, arg := range m.Args {
		encoded := argJSON{Name: arg.Name}
		switch arg.Kind {
		case NumberArg:
			encoded.Number = &arg.Number
		case DurationArg:
			encoded.Nanoseconds = &arg.Number
		case StepArg:
			encoded.Step = &arg.Number
		default:
			encoded.Value = &arg.Message
		}
		object.Args = append(object.Args, encoded)
	}
	return json.Marshal(object)
}

// UnmarshalJSON decodes what MarshalJSON encodes.
func (m *Message) UnmarshalJSON(data []byte) error {
	*m = Message{}
	if len(data) > 0 && data[0] == '"' {
		return json.Unmarshal(data, &m.Text)
	}
	var object messageJSON
	if err := json.Unmarshal(data, &object); err != nil {
		return err
	}
	m.ID, m.Text = object.ID, object.Text
	for _, encoded := range object.Args {
		arg := Arg{Name: encoded.Name}
		switch {
		case encoded.Number != nil:
			arg.Kind, arg.Number = NumberArg, *encoded.Number
		case encoded.Nanoseconds != nil:
			arg.Kind, arg.Number = DurationArg, *encoded.Nanoseconds
		case encoded.Step != nil:
			arg.Kind, arg.Number = StepArg, *encoded.Step
		case encoded.Value != nil:
			arg.Message = *encoded.Value
		default:
			return fmt.Errorf("argument %q of message %q has no value", arg.Name, m.ID)
		}
		m.Args = append(m.Args, arg)
	}
	return nil
}
