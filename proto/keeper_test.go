// SPDX-License-Identifier: Apache-2.0

package proto

import (
	"bytes"
	"testing"
)

func TestFeatures(t *testing.T) {
	for name, row := range map[string]struct {
		data []byte
		want Features
	}{
		"none":         {[]byte{}, 0},
		"one byte":     {[]byte{0x80}, FeatureFilteredList},
		"transactions": {[]byte{0xc2, 0x20}, FeatureFilteredList | FeatureMultiRead | FeatureCheckStat | FeatureListWithStats},
		"the others": {[]byte{0x3c, 0x52}, FeatureCheckNotExists | FeatureCreateIfNotExists | FeatureRemoveRecursive |
			FeatureMultiWatches | FeatureTryRemove | FeatureListRecursive | FeatureMaxRequestSize},
	} {
		if got := ParseFeatures(row.data); got != row.want || !bytes.Equal(got.Bytes(), row.data) {
			t.Errorf("%s: %x is read as %#x and written as %x", name, row.data, got, got.Bytes())
		}
	}
	if f := ParseFeatures([]byte{0x40, 0, 0, 0, 0xff}); !f.Has(FeatureMultiRead) || f.Has(FeatureMultiRead|FeatureCheckStat) {
		t.Errorf("five bytes are read as %#x", f)
	}
}
