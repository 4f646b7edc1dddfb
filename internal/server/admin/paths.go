// SPDX-License-Identifier: Apache-2.0

package admin

import "slices"

// A pathList is an answer that names znodes.
type pathList interface {
	// only returns the answer with the paths for which keep is true. It may change the receiver.
	only(keep func(path string) bool) answer
}

// fieldsShown returns the fields of ans without the paths that shows refuses, and counts those.
func fieldsShown(ans answer, shows func(path string) bool) Object {
	list, ok := ans.(pathList)
	if !ok {
		return ans.fields()
	}
	leftOut := 0
	fields := list.only(func(path string) bool {
		shown := shows(path)
		if !shown {
			leftOut++
		}
		return shown
	}).fields()
	if leftOut > 0 {
		fields = append(fields, Field{"paths_left_out", leftOut})
	}
	return fields
}

func (d sessionDump) only(keep func(string) bool) answer {
	d.Ephemerals = ownedOnly(d.Ephemerals, keep)
	return d
}

func (l sessionWatches) only(keep func(string) bool) answer {
	return sessionWatches(ownedOnly(l, keep))
}

func (l pathWatches) only(keep func(string) bool) answer {
	return slices.DeleteFunc(l, func(w watched) bool { return !keep(w.Path) })
}

func ownedOnly(list []owned, keep func(string) bool) []owned {
	for i := range list {
		list[i].Paths = slices.DeleteFunc(list[i].Paths, func(path string) bool { return !keep(path) })
	}
	return slices.DeleteFunc(list, func(o owned) bool { return len(o.Paths) == 0 })
}
