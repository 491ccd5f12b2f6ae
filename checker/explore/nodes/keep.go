package nodes

import (
	"fmt"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
)

// Keep implements explore.Kept. Node contents and messages are saved as canonical bytes;
// node transitions are not saved but recomputed.
func (m *Model) Keep(a *explore.Archive) {
	m.values.Keep(a)
	m.messages.KeepKeys(a, decoded[protocols.Message](m))
	m.results.KeepKeys(a, decoded[protocols.Reply](m))
	m.cells.KeepKeys(a, decoded[*content](m))
	m.disks.KeepKeys(a, decoded[protocols.Disk](m))
	m.pairs.Keep(a)
	m.clients.Keep(a)
	m.histories.Keep(a)
	m.observations.KeepKeys(a, decoded[*Observation](m))
	m.monitors.Keep(a)
	a.Value(&m.tested)
}

// decoded returns a decoder for a value's canonical bytes.
func decoded[T any](m *Model) func(key string) (T, error) {
	return func(key string) (value T, err error) {
		found, err := m.codec.Decode([]byte(key))
		if err != nil {
			return value, err
		}
		value, ok := found.(T)
		if !ok {
			return value, fmt.Errorf("a %T where another type was kept", found)
		}
		return value, nil
	}
}
