// SPDX-License-Identifier: Apache-2.0

package server

import (
	"fmt"
	"log/slog"

	"paddock/auth"
	"paddock/internal/config"
)

// addedSchemes starts the providers of package auth that the configuration names.
func addedSchemes(cfg *config.Config, log *slog.Logger) ([]auth.Scheme, error) {
	var schemes []auth.Scheme
	for _, p := range cfg.AddedProviders {
		s, err := p.New(p.Settings, log.With("authProvider", p.Name))
		if err != nil {
			return nil, fmt.Errorf("authProvider %s: %v", p.Name, err) // ExitStatus would take a missing file for a data directory
		}
		schemes = append(schemes, s)
	}
	return schemes, nil
}
