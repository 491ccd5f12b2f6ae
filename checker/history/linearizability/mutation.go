package linearizability

import (
	"cmp"
	"errors"
	"hash/maphash"
	"math"
	"reflect"
)

// errStateChanged is the error of [Check] for a step function that changes the state that it is given.
// Check notices that only in the initial state and in the first operations.
var errStateChanged = errors.New("the model's step function changed the state that it was given; change a copy, such as maps.Clone returns")

// validateSteps executes the first operations of the objects in the given order, and returns
// errStateChanged if one of them changes its state in place.
func (m *machine[S, I, O]) validateSteps(objects []*object[S, I, O]) error {
	if isPlainValue(reflect.TypeFor[S]()) {
		return nil
	}
	remainingValues := 1000 // A fingerprint takes far longer than a step.
	for _, o := range objects {
		state := m.model.Initial
		for i := 0; i < len(o.ops) && remainingValues > 0; i++ {
			before := fingerprintOf(state)
			remainingValues -= cmp.Or(before.values, remainingValues)
			next, fits := m.step(m.newSet(state), &o.ops[i])
			if fingerprintOf(state) != before {
				return errStateChanged
			} else if fits {
				state = next.states[0]
			}
		}
	}
	return nil
}

// fingerprint changes if a map, a slice or what a state points to is changed in place. It follows
// no further pointers, because those may lead to something that is not the model's, such as a cache.
type fingerprint struct {
	hash uint64
	// values counts the values that went into the hash.
	values int
}

var fingerprintSeed = maphash.MakeSeed()

// fingerprintOf returns the zero fingerprint for a state that is huge, or contains itself.
func fingerprintOf(state any) (f fingerprint) {
	if !f.add(reflect.Indirect(reflect.ValueOf(state)), 0) {
		return fingerprint{}
	}
	return f
}

// add returns false if v is too large or too deeply nested.
func (f *fingerprint) add(v reflect.Value, depth int) (ok bool) {
	const depthMax, valuesMax = 100, 100_000
	f.values++
	switch ok = depth < depthMax && f.values < valuesMax; v.Kind() {
	case reflect.Array, reflect.Slice:
		for i := 0; ok && i < v.Len(); i++ {
			ok = f.add(v.Index(i), depth+1)
		}
	case reflect.Struct:
		for i := 0; ok && i < v.NumField(); i++ {
			ok = f.add(v.Field(i), depth+1)
		}
	case reflect.Map:
		for entries := v.MapRange(); ok && entries.Next(); {
			entry := fingerprint{values: f.values}
			ok = entry.add(entries.Key(), depth+1) && entry.add(entries.Value(), depth+1)
			f.hash, f.values = f.hash+mix(entry.hash, 0), entry.values // A sum, because the order is random.
		}
	case reflect.Interface:
		ok = ok && f.add(v.Elem(), depth+1)
	default:
		f.hash = mix(f.hash, 1, scalarBits(v))
	}
	return ok
}

// scalarBits returns the bits of a value without parts, or a hash of them.
func scalarBits(v reflect.Value) uint64 {
	switch {
	case v.CanInt():
		return uint64(v.Int())
	case v.CanUint():
		return v.Uint()
	case v.CanFloat():
		return math.Float64bits(v.Float())
	case v.CanComplex():
		return mix(math.Float64bits(real(v.Complex())), math.Float64bits(imag(v.Complex())))
	case v.Kind() == reflect.Bool:
		return maphash.Comparable(fingerprintSeed, v.Bool())
	case v.Kind() == reflect.String:
		return maphash.String(fingerprintSeed, v.String())
	case v.Kind() == reflect.Pointer:
		return uint64(v.Pointer())
	}
	return 0
}
