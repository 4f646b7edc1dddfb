// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"paddock/internal/ops/subtree"
	"paddock/internal/sys/vfs"
)

var copyOptions = map[string]string{"--dry-run": "-n", "--force": "-f", "--keep": "-k", "--no-acl": "-A"}

func checkPolicy(a *arguments) error {
	if a.has('f') && a.has('k') {
		return badf("-f cannot be combined with -k")
	}
	return nil
}

func runCopy(ctx context.Context, s *shell, a *arguments) error {
	d, err := s.load(ctx, a)
	if err != nil {
		return err
	}
	return s.store(ctx, a, d, a.word(1))
}

func runMove(ctx context.Context, s *shell, a *arguments) error {
	plan, err := subtree.NewMove(ctx, s.c, a.word(0), a.word(1), s.progress())
	if err != nil {
		return err
	}
	return s.apply(ctx, plan, a.has('n'))
}

func runExport(ctx context.Context, s *shell, a *arguments) error {
	file, toFile := a.word(1), len(a.words) > 1 && a.word(1) != "-"
	if s.json && a.has('z') && !toFile {
		return badf("--zkui with --json needs a file")
	}
	d, err := s.load(ctx, a)
	if err != nil {
		return err
	}
	write := d.WriteJSON
	if a.has('z') {
		write = d.WriteZkui
	}
	var text bytes.Buffer
	switch err = write(&text); {
	case err != nil:
		return withRemedy(err)
	case a.has('n'):
	case toFile:
		if err := writeFile(file, text.Bytes()); err != nil {
			return err
		}
	default:
		_, err := io.WriteString(s.out, s.out.safe(text.String()))
		return err
	}
	return s.summary(object{"znodes": len(d.Znodes), "bytes": text.Len()}, a.has('n'),
		fmt.Sprintf("%d znodes, %d bytes", len(d.Znodes), text.Len()))
}

// writeFile keeps an earlier export until the new one is complete. An export may hold secrets.
func writeFile(name string, data []byte) error {
	if info, err := os.Lstat(name); err == nil && !info.Mode().IsRegular() {
		return os.WriteFile(name, data, 0o600) // a rename would replace the link, pipe or device
	}
	return vfs.ReplaceFile(vfs.OS, name, data, 0o600)
}

func runImport(ctx context.Context, s *shell, a *arguments) error {
	text, err := s.readFile(ctx, a.word(0))
	if err != nil {
		return err
	}
	d, err := subtree.Parse(text)
	if err != nil {
		return badf("Cannot import %s: %v", a.word(0), err)
	}
	if a.has('A') {
		for i := range d.Znodes {
			d.Znodes[i].ACL = nil
		}
	}
	if len(a.words) > 1 {
		return s.store(ctx, a, d, a.word(1))
	}
	return s.store(ctx, a, d, d.Root)
}

// readFile reads a file, or stdin for "-". After an interrupt its goroutine may block until the
// process exits.
func (s *shell) readFile(ctx context.Context, name string) ([]byte, error) {
	if name == "-" && s.fromStdin {
		return nil, badf("Standard input has the commands. Name a file.")
	}
	var text []byte
	done := make(chan error, 1)
	go func() {
		var err error
		if name == "-" {
			text, err = io.ReadAll(s.in)
		} else {
			text, err = os.ReadFile(name)
		}
		done <- err
	}()
	select {
	case err := <-done:
		return text, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// load reads the subtree that the first word names.
func (s *shell) load(ctx context.Context, a *arguments) (*subtree.Dump, error) {
	d, err := subtree.Load(ctx, s.c, a.word(0), !a.has('A'), s.progress())
	switch {
	case err != nil:
		return nil, withRemedy(err)
	case len(d.Znodes) == 0:
		return nil, badf("%s is ephemeral and cannot be copied", d.Root)
	case len(d.Ephemerals) > 0:
		s.warn("Ephemeral znodes left out: %d, first %s", len(d.Ephemerals), d.Ephemerals[0])
	}
	return d, nil
}

func (s *shell) store(ctx context.Context, a *arguments, d *subtree.Dump, target string) error {
	policy := subtree.Refuse
	if a.has('f') {
		policy = subtree.Overwrite
	} else if a.has('k') {
		policy = subtree.Keep
	}
	plan, err := subtree.NewCopy(ctx, s.c, d, target, policy, s.progress())
	if err != nil {
		return withRemedy(err)
	}
	return s.apply(ctx, plan, a.has('n'))
}

// apply writes a plan, or prints it in a dry run.
func (s *shell) apply(ctx context.Context, plan *subtree.Copy, dry bool) error {
	if dry {
		for _, ch := range plan.Changes() {
			s.answer(object{"action": ch.Action, "path": ch.Path}, string(ch.Action)+" "+ch.Path)
		}
	} else if done, err := plan.Apply(ctx, s.progress()); err != nil {
		return s.stopped(plan, done, err)
	}
	n := plan.Summary()
	return s.summary(object{"created": n.Created, "set": n.Set, "aclsSet": n.ACLsSet, "deleted": n.Deleted, "unchanged": plan.Unchanged}, dry,
		fmt.Sprintf("%d created, %d set, %d ACLs set, %d deleted, %d unchanged", n.Created, n.Set, n.ACLsSet, n.Deleted, plan.Unchanged))
}

// stopped describes what a failed plan has left behind, and returns the error to print.
func (s *shell) stopped(plan *subtree.Copy, done int, err error) error {
	s.warn("Stopped after %d of %d changes", done, len(plan.Changes()))
	if subtree.InDoubt(err) {
		s.warn("The server may have applied one more batch")
	}
	if errors.Is(err, subtree.ErrStillGranted) {
		s.warn("warning: %v. Copy again with -f to remove them.", subtree.ErrStillGranted)
	}
	if plan.Move && (done > 0 || subtree.InDoubt(err)) {
		s.warn("Keep the target: it may have the only copy of some znodes. To finish, run cp -f and then delete the source.")
	}
	return withRemedy(err)
}

func (s *shell) summary(o object, dry bool, text string) error {
	if o["dryRun"] = dry; dry {
		text += " (dry run)"
	}
	return s.answer(o, text)
}

// withRemedy names the option that gets past a refusal.
func withRemedy(err error) error {
	switch {
	case errors.Is(err, subtree.ErrDiffers):
		return badf("%v. Use -f to overwrite it, or -k to keep it.", err)
	case errors.As(err, new(*subtree.AnonymousError)):
		return badf("%v. Add any with -auth or addauth.", err)
	case errors.Is(err, subtree.ErrHiddenACL), errors.Is(err, subtree.ErrNoACLs):
		return badf("%v. Use --no-acl to leave ACLs out.", err)
	}
	return err
}
