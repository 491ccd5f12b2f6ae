package codec

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// FindSharing looks for a slice, map or pointer on the way to path, a Change.Path within v, whose memory another
// part of v refers to as well. It returns the paths of both. A clone of v does not share that memory, and so may
// behave differently.
func FindSharing(v any, path string) (first, second string, found bool) {
	var finder regionFinder
	finder.walk(reflect.ValueOf(v), "", 0)
	for _, a := range finder.regions {
		for _, b := range finder.regions {
			if isWithin(path, a.path) && !isWithin(a.path, b.path) && !isWithin(b.path, a.path) && a.from < b.to && b.from < a.to {
				return a.path, b.path, true
			}
		}
	}
	return "", "", false
}

// isWithin reports whether the path inner equals outer, or leads through it.
func isWithin(inner, outer string) bool {
	return outer == "" || inner == outer || strings.HasPrefix(inner, outer+".") || strings.HasPrefix(inner, outer+"[")
}

// region is the memory that the slice, map or pointer at a path refers to.
type region struct {
	path     string
	from, to uintptr
}

// regionFinder collects the regions of a value.
type regionFinder struct {
	differ
	regions []region
}

func (f *regionFinder) walk(v reflect.Value, path string, depth int) {
	add := func(size uintptr) {
		f.regions = append(f.regions, region{path, v.Pointer(), v.Pointer() + size})
	}
	kind := v.Kind()
	switch {
	case !v.IsValid(), v.IsZero(), v.Type() == handleType:
	case kind == reflect.Struct:
		for i := range v.NumField() {
			f.walk(v.Field(i), strings.TrimPrefix(path+"."+v.Type().Field(i).Name, "."), depth)
		}
	case kind == reflect.Slice, kind == reflect.Array:
		if kind == reflect.Slice {
			add(uintptr(v.Cap()) * v.Type().Elem().Size())
		}
		for i := range v.Len() {
			f.walk(v.Index(i), path+"["+strconv.Itoa(i)+"]", deeper(depth))
		}
	case kind == reflect.Map:
		add(1)
		for _, key := range slices.SortedFunc(slices.Values(v.MapKeys()), compareKeys) {
			f.walk(v.MapIndex(key), path+"["+string(f.shape(key.Type()).appendKeyText(nil, key, false))+"]", deeper(depth))
		}
	case kind == reflect.Pointer:
		add(v.Type().Elem().Size())
		f.walk(v.Elem(), path, deeper(depth))
	case kind == reflect.Interface:
		f.walk(v.Elem(), path, deeper(depth))
	}
}
