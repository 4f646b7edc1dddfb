// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"io/fs"

	"paddock/internal/data/datadir"
)

// RecordedSubtrees returns the entries of acl.subtrees that a server has recorded in its data directory, or that a
// backup has taken from there. They are empty if it had none. The error is fs.ErrNotExist if there is no record, as
// in the files of Apache ZooKeeper.
func (f *Files) RecordedSubtrees(ctx context.Context) ([]string, error) {
	report, err := f.Check(ctx)
	switch {
	case err != nil:
		return nil, err
	case report.Manifest == nil:
		return datadir.ReadSubtrees(f.disk(), datadir.Files(f.home()))
	case report.Subtrees == nil:
		return nil, fs.ErrNotExist
	}
	return report.Subtrees, nil
}
