// SPDX-License-Identifier: Apache-2.0

package main

import (
	"flag"
	"io"
	"os"

	"github.com/spf13/cobra"
)

// A connection is a *dial.Settings, or a *dial.Login for a command that opens a session.
type connection interface {
	Define(*flag.FlagSet)
	Load(stderr io.Writer) error
	Close()
}

// connectFlags adds the flags of c to cmd.
func connectFlags(cmd *cobra.Command, c connection) {
	var flags flag.FlagSet
	c.Define(&flags)
	cmd.Flags().AddGoFlagSet(&flags)
}

// load reads the files that the flags of c name. They stay loaded until the command ends.
func load(c connection) error {
	cobra.OnFinalize(c.Close)
	if err := c.Load(os.Stderr); err != nil {
		return &exitError{2, err}
	}
	return nil
}
