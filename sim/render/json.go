package render

import (
	"encoding/json"
	"io"
	"reflect"

	"quorumlab/protocols/i18n"
)

// WriteJSON writes a value, such as a command's output, as indented JSON. Every translatable
// i18n.Message in it is written with its English text beside its ID and arguments, so that readers
// need no translation files. The value itself is not changed.
func WriteJSON(w io.Writer, result any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	addEnglish(reflect.ValueOf(&result).Elem())
	return encoder.Encode(result)
}

// addEnglish fills in the English text of every translatable i18n.Message that encoding/json can
// reach from the addressable value v. It replaces each pointer, slice and map on the way by a copy,
// so that shared data stays unchanged.
func addEnglish(v reflect.Value) {
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		if v.Type() == reflect.TypeFor[i18n.Message]() {
			m := v.Addr().Interface().(*i18n.Message)
			m.Text = English(*m)
		}
		for i := range v.NumField() {
			if field := v.Type().Field(i); (field.IsExported() || field.Anonymous) && field.Tag.Get("json") != "-" {
				addEnglish(v.Field(i))
			}
		}
	case !v.CanSet() || v.IsZero():
	case kind == reflect.Pointer:
		v.Set(copyWithEnglish(v.Elem()).Addr())
	case kind == reflect.Interface:
		v.Set(copyWithEnglish(v.Elem()))
	case kind == reflect.Slice, kind == reflect.Array:
		if kind == reflect.Slice {
			v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		}
		for i := range v.Len() {
			addEnglish(v.Index(i))
		}
	case kind == reflect.Map:
		copied := reflect.MakeMapWithSize(v.Type(), v.Len())
		for key, value := range v.Seq2() {
			copied.SetMapIndex(key, copyWithEnglish(value))
		}
		v.Set(copied)
	}
}

// copyWithEnglish returns an addressable copy of v in which every translatable i18n.Message has its
// English text filled in.
func copyWithEnglish(v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	addEnglish(copied)
	return copied
}
