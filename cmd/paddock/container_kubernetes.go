// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"paddock/internal/container/image"
	"paddock/internal/container/secrets"
	"paddock/internal/container/statefulset"
	"paddock/internal/server"
)

// followStatefulSet starts a controller if the container belongs to a StatefulSet. The server calls beforeStop when
// it has got SIGTERM, and while it still has its role.
func followStatefulSet(setup *image.Setup, s *server.Server, log *slog.Logger) (beforeStop func()) {
	if setup == nil || setup.StatefulSet() == "" {
		return func() {}
	}
	host, _ := os.Hostname() // the name only keeps an outdated pod from replacing the others
	pod, _, _ := strings.Cut(host, ".")
	controller := &statefulset.Controller{API: setup.Kubernetes(), Name: setup.StatefulSet(), Pod: pod, Server: s, Log: log}
	ctx, cancel := context.WithCancel(context.Background())
	go controller.Run(ctx)
	return func() {
		controller.AwaitShrink()
		cancel()
	}
}

func secretsCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "secrets",
		Short: "make up the passwords and certificates of the Helm chart",
		Long: `Create the Secrets that the variable PADDOCK_SECRETS describes, unless they exist.
The Helm chart runs this in a Job if it is rendered without a cluster.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var all []secrets.Wanted
			if err := json.Unmarshal([]byte(os.Getenv("PADDOCK_SECRETS")), &all); err != nil {
				return &exitError{2, fmt.Errorf("PADDOCK_SECRETS: %w", err)}
			}
			setup, err := image.Read(os.Environ())
			if err != nil {
				return refusal(err)
			}
			api := setup.Kubernetes()
			if api == nil {
				return &exitError{2, errors.New("this is no pod with a token in /record")}
			}
			var failures []error
			for _, wanted := range all {
				wrote, err := secrets.Ensure(cmd.Context(), api, wanted)
				if err != nil {
					failures = append(failures, fmt.Errorf("the Secret %s: %w", wanted.Name, err))
				} else if wrote {
					fmt.Fprintln(cmd.OutOrStdout(), "wrote the Secret", wanted.Name)
				}
			}
			return errors.Join(failures...)
		},
	}
}
