package harness

import (
	"bytes"
	"encoding"
	"encoding/base64"
	"encoding/gob"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"
)

// The course copies arguments and replies through gob. This file uses JSON, so that people can read the fields, but
// keeps what solutions can notice of gob: unexported fields are lost, and a zero value does not overwrite its target.
// What JSON cannot say is wrapped as {"gob": BASE64}.

// appendFields appends the exported fields of a struct, each after a comma. Any other value is one field, "value".
func appendFields(text []byte, v reflect.Value) []byte {
	if v.Kind() != reflect.Struct || encodesItself(v.Type()) {
		return appendValue(append(text, `,"value":`...), v)
	}
	for _, field := range fieldsOf(v.Type()) {
		text = appendValue(append(append(append(text, `,"`...), field.name...), `":`...), v.Field(field.index))
	}
	return text
}

func appendValue(text []byte, v reflect.Value) []byte {
	switch kind := v.Kind(); {
	case kind == reflect.Invalid, (kind == reflect.Pointer || kind == reflect.Interface) && v.IsNil():
		return append(text, "null"...)
	case kind == reflect.Bool:
		return strconv.AppendBool(text, v.Bool())
	case v.CanInt():
		return strconv.AppendInt(text, v.Int(), 10)
	case v.CanUint():
		return strconv.AppendUint(text, v.Uint(), 10)
	case kind == reflect.String && utf8.ValidString(v.String()):
		return appendString(text, v.String())
	case kind == reflect.Pointer, kind == reflect.Interface && v.Elem().Type() == reflect.TypeFor[string]() && utf8.ValidString(v.Elem().String()):
		return appendValue(text, v.Elem())
	case kind == reflect.Struct && !encodesItself(v.Type()):
		start := len(text)
		if text = appendFields(text, v); len(text) == start {
			return append(text, "{}"...)
		}
		text[start] = '{' // This was the comma before the first field.
		return append(text, '}')
	case isBytes(v.Type()) && utf8.Valid(v.Bytes()):
		return appendString(text, string(v.Bytes()))
	case kind == reflect.Slice && !isBytes(v.Type()):
		text = append(text, '[')
		for i := range v.Len() {
			text = append(appendValue(text, v.Index(i)), ',')
		}
		return append(bytes.TrimSuffix(text, []byte(",")), ']')
	case v.IsZero():
		return append(text, "null"...)
	}
	var encoded bytes.Buffer
	pointer := reflect.New(v.Type()) // gob sends the dynamic type only of an interface that it gets a pointer to.
	pointer.Elem().Set(v)
	if err := gob.NewEncoder(&encoded).EncodeValue(pointer); err != nil {
		panic(err)
	}
	return append(base64.StdEncoding.AppendEncode(append(text, `{"gob":"`...), encoded.Bytes()), `"}`...)
}

func appendString(text []byte, s string) []byte {
	if !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r == '"' || r == '\\' || r > '~' }) {
		return append(append(append(text, '"'), s...), '"')
	}
	quoted, _ := json.Marshal(s) // A string can always be encoded.
	return append(text, quoted...)
}

// decodeFields is the inverse of appendFields. target is settable, or a pointer.
func decodeFields(fields map[string]any, target reflect.Value) {
	if value, isSingle := fields["value"]; isSingle {
		decodeValue(value, target)
	} else {
		decodeValue(fields, target)
	}
}

// decodeValue stores a value that package json has decoded in target, unless it is zero or of another type.
func decodeValue(value any, target reflect.Value) {
	for value != nil && target.Kind() == reflect.Pointer {
		if target.IsNil() {
			target.Set(reflect.New(target.Type().Elem()))
		}
		target = target.Elem()
	}
	switch value := value.(type) {
	case bool:
		if value && target.Kind() == reflect.Bool {
			target.SetBool(true)
		}
	case json.Number:
		if signed, _ := value.Int64(); signed != 0 && target.CanInt() {
			target.SetInt(signed)
		} else if value != "0" && target.CanUint() {
			unsigned, _ := strconv.ParseUint(string(value), 10, 64)
			target.SetUint(unsigned)
		}
	case string:
		if text := reflect.ValueOf(value); (value != "" || target.Kind() == reflect.Interface) && text.CanConvert(target.Type()) {
			target.Set(text.Convert(target.Type()))
		}
	case []any:
		if len(value) > 0 && target.Kind() == reflect.Slice {
			target.Set(reflect.MakeSlice(target.Type(), len(value), len(value)))
			for i, element := range value {
				decodeValue(element, target.Index(i))
			}
		}
	case map[string]any:
		decodeObject(value, target)
	}
}

func decodeObject(object map[string]any, target reflect.Value) {
	if text, isGob := object["gob"].(string); isGob {
		if err := gob.NewDecoder(base64.NewDecoder(base64.StdEncoding, strings.NewReader(text))).DecodeValue(target.Addr()); err != nil {
			panic(err)
		}
	} else if target.Kind() == reflect.Struct {
		for _, field := range fieldsOf(target.Type()) {
			decodeValue(object[field.name], target.Field(field.index))
		}
	}
}

func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8
}

// encodesItself reports whether gob calls a method to encode a type, as it does for time.Time.
func encodesItself(t reflect.Type) bool { return describeType(t).encodesItself }

// fieldsOf returns the fields of a struct that gob sends.
func fieldsOf(t reflect.Type) []field { return describeType(t).fields }

// field is an exported field of a struct.
type field struct {
	name, lowerName string
	index           int
}

// structType holds what package reflect is slow to find out about a struct.
type structType struct {
	fields        []field
	encodesItself bool
}

// structTypes maps each reflect.Type to its *structType.
var structTypes sync.Map

func describeType(t reflect.Type) *structType {
	if known, ok := structTypes.Load(t); ok {
		return known.(*structType)
	}
	pointer := reflect.PointerTo(t)
	s := &structType{encodesItself: pointer.Implements(reflect.TypeFor[gob.GobEncoder]()) || pointer.Implements(reflect.TypeFor[encoding.BinaryMarshaler]())}
	for i := range t.NumField() {
		if f := t.Field(i); f.IsExported() && f.Type.Kind() != reflect.Chan && f.Type.Kind() != reflect.Func {
			s.fields = append(s.fields, field{name: f.Name, lowerName: strings.ToLower(f.Name), index: i})
		}
	}
	structTypes.Store(t, s)
	return s
}

// fieldNamed returns the exported field of a struct whose name in lower case is given, or the zero Value.
func fieldNamed(v reflect.Value, lowerName string) reflect.Value {
	if v.Kind() == reflect.Struct {
		for _, field := range fieldsOf(v.Type()) {
			if field.lowerName == lowerName {
				return v.Field(field.index)
			}
		}
	}
	return reflect.Value{}
}
