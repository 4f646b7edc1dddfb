// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/znodes/dial"
	"paddock/zk"
)

// provenanceTime bounds each answer of a server that is asked only whose files these are.
const provenanceTime = 3 * time.Second

func provenanceWords(settings *dial.Settings) words.Client {
	return words.Client{TLS: settings.ServerTLS(), Timeout: provenanceTime}
}

// checkDefaultSource refuses the default of --from if a server runs at addr on other files.
func checkDefaultSource(ctx context.Context, files *past.Files, addr string, settings *dial.Settings) error {
	_, err := provenanceWords(settings).Srvr(ctx, addr)
	if err != nil && !errors.Is(err, words.ErrNotServing) && !errors.Is(err, words.ErrNotAllowed) && !errors.Is(err, words.ErrNotServer) {
		return ctx.Err() // no server runs there
	}
	found := provenance.RelateAt(ctx, files, addr, provenanceWords(settings))
	if found.For(evidence.ReadDefault) == evidence.Refuse {
		return errNotDefault(files, addr)
	}
	return nil
}

func errNotDefault(files *past.Files, addr string) error {
	return &sourceError{
		cause: fmt.Errorf("the server at %s does not use %s", addr, files.DataDir),
		advice: ", the default of --from: set --from to the server's zoo.cfg or data directory, " +
			"or pass the default explicitly to use it anyway",
	}
}

// checkSource comes before a session writes what files have at path.
func checkSource(ctx context.Context, files *past.Files, named bool, c *zk.Client, login *dial.Login, path string) error {
	found, err := provenance.Relate(ctx, files, provenance.OfSession(c, provenanceWords(&login.Settings), path))
	if err != nil {
		return err
	}
	use := evidence.ReadDefault
	if named {
		use = evidence.WriteBack
	}
	switch found.For(use) {
	case evidence.Refuse:
		return errNotDefault(files, login.Servers)
	case evidence.Warn:
		printWarning(found.Err(files.String(), login.Servers).Error())
	}
	return nil
}
