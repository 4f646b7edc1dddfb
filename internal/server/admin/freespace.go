// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"errors"
	"time"

	"paddock/internal/data/datadir"
)

// freeSpaceTimeout applies to each query. Two of them fit in the default timeout of paddock status and top.
const freeSpaceTimeout = time.Second

var errDiskHangs = errors.New("the disk does not respond")

// spaceQuery is one call of Source.FreeBytes.
type spaceQuery struct {
	deadline time.Time     // for all requests that share the call, so later ones do not wait again
	done     chan struct{} // closed when free and err are set
	free     int64
	err      error
}

// freeBytes returns the free space on the disk of dir, or errDiskHangs. A call to a hung disk, such as a lost
// NFS mount, cannot be canceled and blocks a thread, so concurrent requests share one call.
func (a *Admin) freeBytes(dir string) (int64, error) {
	query := &spaceQuery{deadline: time.Now().Add(freeSpaceTimeout), done: make(chan struct{})}
	if running, ok := a.spaceQueries.LoadOrStore(dir, query); ok {
		query = running.(*spaceQuery)
	} else {
		go func() {
			query.free, query.err = a.src.FreeBytes(dir)
			a.spaceQueries.Delete(dir)
			close(query.done)
		}()
	}
	select {
	case <-query.done:
		return query.free, query.err
	case <-time.After(time.Until(query.deadline)):
		return 0, errDiskHangs
	}
}

// diskHangs reports whether the query of dir's free space times out. It is false on systems without that query.
// Call it before reading dataDir or dataLogDir. Reads have no timeout, because a large directory is slow on any disk.
func (a *Admin) diskHangs(dir string) bool {
	_, err := a.freeBytes(datadir.Files(dir))
	return errors.Is(err, errDiskHangs)
}
