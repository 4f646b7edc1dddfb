// SPDX-License-Identifier: Apache-2.0

package past

import (
	"context"
	"os"
	"path/filepath"

	"paddock/internal/observe/audit"
	"paddock/proto"
)

// Authors looks up who used a session at a transaction.
type Authors func(session int64, at proto.Zxid) Author

// Authors reads the server's own logs of clients, if it has any, and those that the user has named.
func (f *Files) Authors(ctx context.Context, named []string) (Authors, error) {
	return f.authors(ctx, named, true)
}

// RecentAuthors is like Authors, but reads the much larger audit log only if the client log is disabled.
func (f *Files) RecentAuthors(ctx context.Context) (Authors, error) {
	return f.authors(ctx, nil, f.Config != nil && !f.Config.ClientLog)
}

func (f *Files) authors(ctx context.Context, named []string, withAudit bool) (Authors, error) {
	sessions := new(audit.Sessions)
	own := clientFiles(f.DataDir)
	if cfg := f.Config; withAudit && cfg != nil && cfg.Logs.AuditFile.Path != "" {
		own = append(own, cfg.Logs.AuditFile.Path)
	}
	for _, path := range own {
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
			continue // a read of /dev/stdout or of a pipe would block, or take lines from their reader
		}
		if _, err := sessions.ReadRotated(ctx, path); err != nil && ctx.Err() == nil {
			f.Warnf("%v", err)
		}
	}
	for _, name := range named {
		paths := []string{name}
		if info, err := os.Stat(name); err != nil {
			return nil, err
		} else if info.IsDir() {
			paths = clientFiles(name)
		}
		if n, err := sessions.ReadRotated(ctx, paths...); err != nil {
			return nil, err
		} else if n == 0 {
			f.Warnf("%s has no server log or audit log line that identifies the client of a session", name)
		}
	}
	return func(id int64, at proto.Zxid) Author {
		return Author{sessions.Client(id, at), uint64(id) >> 56, sessions.Caller(id, at)}
	}, ctx.Err()
}

func clientFiles(dir string) []string {
	if filepath.Base(dir) == versionDir {
		dir = filepath.Join(dir, "..")
	}
	main, busy := audit.ClientFiles(dir)
	return []string{main.Path, busy.Path}
}
