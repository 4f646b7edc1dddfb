// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"paddock/internal/data/watch"
	"paddock/internal/request/pipeline"
	"paddock/proto"
)

// watchNumbers is the answer to wchs.
type watchNumbers struct{ Watchers, Paths, Watches int }

func (a *Admin) watchSummary() answer {
	watchers, paths, watches := a.src.Pipeline.Watches().Summary()
	return watchNumbers{watchers, paths, watches}
}

func (w watchNumbers) appendText(b []byte) []byte {
	return fmt.Appendf(b, "%d connections watching %d paths\nTotal watches:%d\n", w.Watchers, w.Paths, w.Watches)
}

func (w watchNumbers) fields() Object {
	return Object{{"num_connections", w.Watchers}, {"num_paths", w.Paths}, {"num_total_watches", w.Watches}}
}

// eachWatch visits the data watches, grouped by path. No lock is held during visit.
func (a *Admin) eachWatch(visit func(path string, session int64)) {
	a.src.Pipeline.Watches().ByPath(func(path string, w watch.Watcher) {
		if s := w.(*pipeline.Client).Session(); s != nil {
			visit(path, s.ID())
		}
	})
}

// sessionWatches is the answer to wchc.
type sessionWatches []owned

func (a *Admin) watchesBySession() answer {
	paths := map[int64][]string{}
	a.eachWatch(func(path string, session int64) { paths[session] = append(paths[session], path) })
	var list sessionWatches
	for _, id := range slices.SortedFunc(maps.Keys(paths), bySessionID) {
		slices.Sort(paths[id])
		list = append(list, owned{id, paths[id]})
	}
	return list
}

func (l sessionWatches) appendText(b []byte) []byte {
	for _, s := range l {
		b = fmt.Appendf(b, "%s\n", proto.SessionID(s.Session))
		for _, path := range s.Paths {
			b = fmt.Appendf(b, "\t%s\n", oneLine(path))
		}
	}
	return append(b, '\n')
}

func (l sessionWatches) fields() Object {
	return Object{{"session_id_to_watched_paths", pathsBySession(l)}}
}

// pathWatches is the answer to wchp.
type pathWatches []watched

type watched struct {
	Path     string
	Sessions []int64
}

func (a *Admin) watchesByPath() answer {
	_, paths, _ := a.src.Pipeline.Watches().Counts()
	list := make(pathWatches, 0, paths) // copying a large slice to grow it cannot be preempted
	a.eachWatch(func(path string, session int64) {
		if len(list) == 0 || list[len(list)-1].Path != path {
			list = append(list, watched{Path: path})
		}
		last := &list[len(list)-1]
		last.Sessions = append(last.Sessions, session)
	})
	slices.SortFunc(list, func(x, y watched) int { return strings.Compare(x.Path, y.Path) })
	for _, w := range list {
		slices.SortFunc(w.Sessions, bySessionID)
	}
	return list
}

func (l pathWatches) appendText(b []byte) []byte {
	for _, w := range l {
		b = append(append(b, oneLine(w.Path)...), '\n')
		for _, id := range w.Sessions {
			b = fmt.Appendf(b, "\t%s\n", proto.SessionID(id))
		}
	}
	return append(b, '\n')
}

func (l pathWatches) fields() Object {
	paths := make(Object, len(l))
	for i, w := range l {
		paths[i] = Field{w.Path, w.Sessions}
	}
	return Object{{"path_to_session_ids", paths}}
}

// oneLine quotes a path that has control characters. A client may watch a path that no znode
// can have.
func oneLine(path string) string {
	if strings.ContainsFunc(path, unicode.IsControl) {
		return strconv.Quote(path)
	}
	return path
}
