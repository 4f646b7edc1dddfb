// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"fmt"

	"paddock/internal/config"
	"paddock/internal/data/datadir"
	"paddock/internal/data/storage"
	"paddock/internal/sys/vfs"
)

// TakeBack lets a stopped server that stays out for a successor serve its own data again, and returns the text for
// the operator. It changes only the lineage file. A successor that still serves shuts the server out once more.
func TakeBack(ctx context.Context, cfg *config.Config, dryRun bool, files vfs.FS, dial Dial) (string, error) {
	unlock, err := claim(ctx, cfg, dryRun, dial)
	if err != nil {
		return "", unchanged(err)
	}
	defer unlock()
	src, err := storage.OpenSource(vfs.OS, cfg.DataDir, cfg.DataLogDir)
	if err != nil {
		return "", unchanged(err)
	}
	dir, err := src.Notes().ReadLineage()
	if err != nil {
		return "", unchanged(err)
	}
	if dir.Note == nil || dir.Note.ReplacedBy == nil {
		return "This server stays out for no recovery. Nothing was changed.", nil
	}
	note, successor := *dir.Note, dir.Note.ReplacedBy
	report := fmt.Sprintf("This server goes on with its own data, and without the writes of lineage %s after zxid %s. "+
		"Keep server %d and the other recovered servers stopped, or empty them: they would shut this server out again.",
		successor.ID, successor.At, successor.Server)
	if dryRun {
		return report + "\nThis was a dry run: nothing was changed.", nil
	}
	note.ReplacedBy = nil
	err = datadir.WriteLineage(files, datadir.Files(cfg.DataDir), note)
	if err != nil {
		return "", unchanged(err)
	}
	return report + "\nThe recovery is taken back here. Do the same on the other servers that stay out, and then start them.", nil
}
