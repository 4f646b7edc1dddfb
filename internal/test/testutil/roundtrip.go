// SPDX-License-Identifier: Apache-2.0

package testutil

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"
)

// RoundTrip checks that a stored record keeps every field, including fields that are added later. For each of several
// seeds it fills a T with random values, and compares it with what saveAndLoad returns. saveAndLoad may first adjust
// fields that allow only some values. skip names the fields to leave zero, as in "Type.Field". It must name every
// unexported field.
func RoundTrip[T any](t testing.TB, saveAndLoad func(want *T) (got T), skip ...string) {
	t.Helper()
	const seeds = 20
	for seed := range uint64(seeds) {
		var want T
		f := filler{rand.New(rand.NewPCG(seed, 0)), skip}
		if err := f.fill(reflect.ValueOf(&want).Elem()); err != nil {
			t.Fatal(err)
		}
		if got := saveAndLoad(&want); !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: the record has changed\n got %+v\nwant %+v", seed, got, want)
		}
	}
}

type filler struct {
	random *rand.Rand
	skip   []string
}

// fill makes everything in v non-zero except half of the booleans, so that two swapped fields differ too.
func (f filler) fill(v reflect.Value) error {
	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.UnixMilli(f.random.Int64N(1 << 42)).UTC()))
	case v.Kind() == reflect.Bool:
		v.SetBool(f.random.IntN(2) == 0)
	case v.CanInt():
		v.SetInt(1 + f.random.Int64N(1<<(v.Type().Bits()-2)))
	case v.CanUint():
		v.SetUint(1 + f.random.Uint64N(1<<(v.Type().Bits()-1)))
	case v.Kind() == reflect.String:
		v.SetString(fmt.Sprintf("s%x", f.random.Uint32()))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return f.fill(v.Elem())
	case v.Kind() == reflect.Slice:
		return f.fillSlice(v)
	case v.Kind() == reflect.Map:
		return f.fillMap(v)
	case v.Kind() == reflect.Struct:
		return f.fillStruct(v)
	default:
		return fmt.Errorf("RoundTrip cannot fill a %s", v.Type())
	}
	return nil
}

func (f filler) fillSlice(v reflect.Value) error {
	n := 1 + f.random.IntN(3)
	v.Set(reflect.MakeSlice(v.Type(), n, n))
	for i := range n {
		if err := f.fill(v.Index(i)); err != nil {
			return err
		}
	}
	return nil
}

func (f filler) fillMap(v reflect.Value) error {
	v.Set(reflect.MakeMap(v.Type()))
	for range 1 + f.random.IntN(3) {
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		if err := errors.Join(f.fill(key), f.fill(value)); err != nil {
			return err
		}
		v.SetMapIndex(key, value)
	}
	return nil
}

func (f filler) fillStruct(v reflect.Value) error {
	for i := range v.NumField() {
		field := v.Type().Field(i)
		name := v.Type().Name() + "." + field.Name
		if slices.Contains(f.skip, name) {
			continue
		}
		if !field.IsExported() {
			return fmt.Errorf("%s is unexported: tell RoundTrip to skip it if it need not be saved", name)
		}
		if err := f.fill(v.Field(i)); err != nil {
			return err
		}
	}
	return nil
}
