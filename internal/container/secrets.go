// SPDX-License-Identifier: Apache-2.0

package container

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"paddock/internal/container/image"
	"paddock/internal/container/kube"
	"paddock/internal/container/secrets"
)

// A SecretsJob is the work of "paddock container secrets".
type SecretsJob struct {
	api    kube.API
	wanted []secrets.Wanted
}

// ReadSecretsJob reads the job from an environment in the form of os.Environ.
func ReadSecretsJob(environ []string) (*SecretsJob, error) {
	setup, err := image.Read(environ)
	if err != nil {
		return nil, classify(err)
	}
	job := &SecretsJob{api: setup.Kubernetes()}
	if err := json.Unmarshal([]byte(setup.Get("PADDOCK_SECRETS")), &job.wanted); err != nil {
		return nil, fmt.Errorf("PADDOCK_SECRETS: %w", err)
	}
	if job.api == nil {
		return nil, errors.New("no Kubernetes service account token found in /record")
	}
	return job, nil
}

// Run creates the Secrets that do not exist, and writes a line to out for each.
func (j *SecretsJob) Run(ctx context.Context, out io.Writer) error {
	var failures []error
	for _, wanted := range j.wanted {
		wrote, err := secrets.Ensure(ctx, j.api, wanted)
		if err != nil {
			failures = append(failures, fmt.Errorf("the Secret %s: %w", wanted.Name, err))
		} else if wrote {
			fmt.Fprintln(out, "wrote the Secret", wanted.Name)
		}
	}
	return errors.Join(failures...)
}
