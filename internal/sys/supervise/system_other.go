// SPDX-License-Identifier: Apache-2.0

//go:build unix && !linux && !darwin && !freebsd

package supervise

import "errors"

// Paddock has no release for these systems. It compiles, and the guard refuses to start a command.

func adopt() error                    { return errors.ErrUnsupported }
func processes() ([]process, error)   { return nil, errors.ErrUnsupported }
func environment(int) ([]byte, error) { return nil, errors.ErrUnsupported }
