package trace

import (
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim"
)

// appendStep appends to b the trace line of one simulation step, a JSON object. It leaves out the
// line's hash and the closing brace, which the caller adds.
func appendStep(b []byte, codec *codec.Codec, step *sim.Step) []byte {
	b = append(b, `{"n":`...)
	b = strconv.AppendUint(b, step.Number, 10)
	b = appendInt(b, `,"t":`, int64(step.Time))
	if step.Fault != nil {
		b = append(b, `,"fault":`...)
		b = codec.AppendJSON(b, *step.Fault)
	} else {
		b = appendChoice(b, step.Choice)
	}
	if step.Node != 0 {
		b = appendUint(b, `,"node":`, uint64(step.Node))
		b = appendInt(b, `,"clock":`, int64(step.Clock))
		b = append(b, `,"event":{`...)
		b = appendEvent(b, codec, step.Event)
		b = append(b, '}')
	}
	if len(step.Effects) > 0 {
		b = append(b, `,"effects":[`...)
		for i, effect := range step.Effects {
			if i > 0 {
				b = append(b, ',')
			}
			b = append(b, '{')
			b = appendEffect(b, codec, effect)
			b = append(b, '}')
		}
		b = append(b, ']')
	}
	if step.Lost > 0 {
		b = appendUint(b, `,"lost":`, uint64(step.Lost))
	}
	if step.Client.Client != 0 {
		b = appendClient(b, codec, &step.Client)
	}
	return b
}

// appendChoice appends to a trace line the JSON member "do", which says which event the simulator
// made happen, such as a delivery or a crash.
func appendChoice(b []byte, c sim.Choice) []byte {
	b = append(b, `,"do":{"`...)
	b = append(b, c.Kind.String()...)
	b = append(b, '"', ':')
	b = strconv.AppendUint(b, c.ID, 10)
	b = appendNonzero(b, `,"node":`, uint64(c.Node))
	b = appendNonzero(b, `,"peer":`, uint64(c.Peer))
	b = appendNonzero(b, `,"keep":`, uint64(c.Keep))
	b = appendNonzero(b, `,"client":`, uint64(c.Client))
	return append(b, '}')
}

// appendEvent appends the JSON members that describe the event that a node handled, without braces.
func appendEvent(b []byte, codec *codec.Codec, event protocols.Event) []byte {
	switch e := event.(type) {
	case protocols.Received:
		b = appendUint(b, `"received":`, uint64(e.From))
		b = appendValue(b, `,"message":`, codec, e.Message)
	case protocols.Receiving:
		b = appendUint(b, `"receiving":`, uint64(e.From))
	case protocols.TimerFired:
		b = appendTimer(b, `"timer":`, codec, e.Timer)
	case protocols.Requested:
		b = appendUint(b, `"requested":`, uint64(e.Client))
		b = appendUint(b, `,"request":`, e.Request)
		b = appendValue(b, `,"command":`, codec, e.Command)
	case protocols.Persisted:
		b = appendUint(b, `"persisted":`, e.Mark)
	case protocols.SyncFailed:
		b = appendUint(b, `"sync-failed":`, e.Mark)
	case protocols.Disconnected:
		b = appendUint(b, `"disconnected":`, uint64(e.Peer))
	case protocols.Recovered:
		b = append(b, `"recovered":`...)
		b = codec.AppendJSON(b, e.Disk)
	}
	return b
}

// appendEffect appends to a trace line the JSON members that describe one action of a node, such as
// sending a message, without braces.
func appendEffect(b []byte, codec *codec.Codec, effect protocols.Effect) []byte {
	switch e := effect.(type) {
	case protocols.Send:
		b = appendUint(b, `"send":`, uint64(e.To))
		b = appendValue(b, `,"message":`, codec, e.Message)
	case protocols.SetTimer:
		b = appendTimer(b, `"set":`, codec, e.Timer)
		b = appendInt(b, `,"min":`, int64(e.Min))
		b = appendInt(b, `,"max":`, int64(e.Max))
	case protocols.CancelTimer:
		b = appendTimer(b, `"cancel":`, codec, e.Timer)
	case protocols.Persist:
		b = appendUint(b, `"persist":`, e.Mark)
		b = append(b, `,"writes":[`...)
		for i, write := range e.Writes {
			if i > 0 {
				b = append(b, ',')
			}
			b = append(b, '{')
			b = appendWrite(b, codec, write)
			b = append(b, '}')
		}
		b = append(b, ']')
	case protocols.Reply:
		b = appendUint(b, `"reply":`, uint64(e.Client))
		b = appendUint(b, `,"request":`, e.Request)
		b = appendValue(b, `,"result":`, codec, e.Result)
		b = appendText(b, `,"refusal":`, codec, e.Refusal)
	case protocols.Note:
		b = appendQuoted(append(b, `"note":`...), codec, string(e.Kind))
		b = appendNonzero(b, `,"term":`, e.Term)
		b = appendNonzero(b, `,"slot":`, e.Slot)
		b = appendValue(b, `,"value":`, codec, e.Value)
		b = appendText(b, `,"text":`, codec, e.Text)
	}
	return b
}

// appendWrite appends the JSON members that describe one disk write, without braces.
func appendWrite(b []byte, codec *codec.Codec, write protocols.Write) []byte {
	switch w := write.(type) {
	case protocols.Append:
		b = append(b, `"append":`...)
		b = codec.AppendJSON(b, w.Record)
	case protocols.SetLabel:
		b = append(b, `"label":`...)
		b = codec.AppendJSON(b, w.Label)
	case protocols.SetMeta:
		b = append(b, `"meta":`...)
		b = codec.AppendJSON(b, w.Meta)
	case protocols.SaveSnapshot:
		b = append(b, `"snapshot":`...)
		b = codec.AppendJSON(b, w.Snapshot)
		b = appendNonzero(b, `,"before":`, w.Before)
		if w.Redundant {
			b = append(b, `,"redundant":true`...)
		}
	case protocols.Truncate:
		b = appendUint(b, `"truncate":`, w.From)
	}
	return b
}

// appendClient appends to a trace line the JSON member "client", which says whether a client began,
// retried or ended an operation.
func appendClient(b []byte, codec *codec.Codec, c *sim.ClientStep) []byte {
	b = appendUint(b, `,"client":{"id":`, uint64(c.Client))
	b = appendUint(b, `,"operation":`, uint64(c.Operation))
	b = appendUint(b, `,"node":`, uint64(c.Node))
	switch {
	case c.Invoked:
		b = append(b, `,"does":"invoke"`...)
		b = appendValue(b, `,"command":`, codec, c.Command)
	case c.Returned:
		b = append(b, `,"does":"return"`...)
		b = appendText(b, `,"outcome":`, codec, string(c.Outcome))
		b = appendValue(b, `,"result":`, codec, c.Result)
		b = appendText(b, `,"reason":`, codec, c.Reason)
	default:
		b = append(b, `,"does":"retry"`...)
	}
	return append(b, '}')
}

// appendTimer appends to b prefix, such as `"timer":`, and the name of t as a JSON string. If t.Key
// is not 0, it also appends the member "key".
func appendTimer(b []byte, prefix string, codec *codec.Codec, t protocols.Timer) []byte {
	b = appendQuoted(append(b, prefix...), codec, t.Name)
	return appendNonzero(b, `,"key":`, t.Key)
}

// appendValue appends one member of a JSON object to b: first the given prefix, such as
// `,"result":`, and then the value as JSON. It appends nothing if the value is nil.
func appendValue(b []byte, prefix string, codec *codec.Codec, value any) []byte {
	if value == nil {
		return b
	}
	return codec.AppendJSON(append(b, prefix...), value)
}

// appendText appends one string member of a JSON object to b. The parameter prefix holds the comma
// and the key, such as `,"reason":`, and text is the value. Nothing is appended if text is empty.
func appendText(b []byte, prefix string, codec *codec.Codec, text string) []byte {
	if text == "" {
		return b
	}
	return appendQuoted(append(b, prefix...), codec, text)
}

// appendQuoted appends text to b as a JSON string. It uses codec only if text needs escapes,
// because the conversion to an interface would dominate the cost.
func appendQuoted(b []byte, codec *codec.Codec, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return codec.AppendJSON(b, text)
		}
	}
	b = append(b, '"')
	b = append(b, text...)
	return append(b, '"')
}

// appendUint appends to b prefix, such as `,"node":`, and n in decimal.
func appendUint(b []byte, prefix string, n uint64) []byte {
	return strconv.AppendUint(append(b, prefix...), n, 10)
}

// appendNonzero appends to b prefix, such as `,"node":`, and n in decimal. It appends nothing if n
// is 0.
func appendNonzero(b []byte, prefix string, n uint64) []byte {
	if n == 0 {
		return b
	}
	return appendUint(b, prefix, n)
}

// appendInt appends to b prefix, such as `,"clock":`, and n in decimal.
func appendInt(b []byte, prefix string, n int64) []byte {
	return strconv.AppendInt(append(b, prefix...), n, 10)
}
