// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"paddock/internal/data/lineage"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

// provenanceTime bounds each answer of a server that is asked only whose files these are.
const provenanceTime = 3 * time.Second

func provenanceWords(settings *dial.Settings) words.Client {
	return words.Client{TLS: settings.TLS(), Timeout: provenanceTime}
}

// compareAt relates files to the server at addr, for a command that has no session there. A server that
// gives no session proves nothing.
func compareAt(ctx context.Context, files *past.Files, addr string, settings *dial.Settings) provenance.Finding {
	if provenance.RunsAt(ctx, files, addr) {
		return provenance.Finding{Relation: lineage.Prefix}
	}
	unproven := provenance.Finding{Relation: lineage.Unproven}
	wait, cancel := context.WithTimeout(ctx, provenanceTime)
	defer cancel()
	c, err := zk.Connect(wait, addr, zk.WithTLSFunc(settings.TLS()), zk.WithConnectRounds(1))
	if err != nil {
		return unproven
	}
	defer c.Close()
	found, err := provenance.Compare(ctx, files, provenance.OfSession(c, provenanceWords(settings), "/"))
	if err != nil {
		return unproven
	}
	return found
}

// checkDefaultSource refuses the default of --from if a server runs at addr on other files. The first
// server that a user has tried leaves that directory behind, and the user then means the server that runs.
func checkDefaultSource(ctx context.Context, files *past.Files, addr string, settings *dial.Settings) error {
	if provenance.RunsAt(ctx, files, addr) {
		return nil
	}
	_, err := provenanceWords(settings).Srvr(ctx, addr)
	if err != nil && !errors.Is(err, words.ErrNotServing) && !errors.Is(err, words.ErrNotAllowed) && !errors.Is(err, words.ErrNotServer) {
		return ctx.Err() // no server runs there
	}
	if compareAt(ctx, files, addr, settings).Relation != lineage.Prefix {
		return errNotDefault(files, addr)
	}
	return nil
}

func errNotDefault(files *past.Files, addr string) error {
	return fmt.Errorf("the server at %s does not use %s, the default of --from: name that server's zoo.cfg or data directory with --from, "+
		"or name this directory if you mean it", addr, files.DataDir)
}

// checkSource comes before a session writes what files have at path. Files that the user has named
// may be another ensemble's on purpose, so they get only a warning.
func checkSource(ctx context.Context, files *past.Files, named bool, c *zk.Client, login *dial.Login, path string) error {
	if provenance.RunsAt(ctx, files, c.Server()) {
		return nil
	}
	found, err := provenance.Compare(ctx, files, provenance.OfSession(c, provenanceWords(&login.Settings), path))
	if err != nil {
		return err
	}
	if !named && found.Relation != lineage.Prefix {
		return errNotDefault(files, login.Servers)
	}
	if doubt := found.Err(files.String(), login.Servers); doubt != nil {
		printWarning(doubt.Error())
	}
	return nil
}
