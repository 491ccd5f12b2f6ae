// Package wire lets a protocol list its messages once, for both Protocol.Types and Lab.Messages.
package wire

import "quorumlab/protocols"

// Messages holds a value of each type of message with its stable name, in the order in which users see the types.
type Messages []struct {
	Name  string
	Value protocols.Message
}

// Types returns the messages by their names.
func (all Messages) Types() protocols.Types {
	types := protocols.Types{}
	for _, m := range all {
		types[m.Name] = m.Value
	}
	return types
}

// Values returns the messages in their order.
func (all Messages) Values() (values []protocols.Message) {
	for _, m := range all {
		values = append(values, m.Value)
	}
	return values
}
