// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"

	"paddock/internal/observe/logging"
)

func setLogLevel(ctx context.Context, c *controlFlags, args []string) error {
	level, err := logging.ParseLevel(args[0])
	if err != nil {
		return &exitError{2, fmt.Errorf("log level %q: %w", args[0], err)}
	}
	done, err := c.SetLogLevel(ctx, level)
	return errors.Join(c.out.Settings(done), err)
}

func takeSnapshot(ctx context.Context, c *controlFlags, _ []string) error {
	done, err := c.Snapshot(ctx)
	for _, s := range done {
		err = errors.Join(err, c.out.Snapshot(s.Server))
	}
	return err
}
