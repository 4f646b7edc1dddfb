// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/config"
	"paddock/internal/config/image"
	"paddock/internal/consensus/quorum"
	"paddock/internal/ops/dial"
	"paddock/internal/ops/past"
	"paddock/internal/server"
	"paddock/internal/sys/dirlock"
	"paddock/internal/sys/vfs"
)

// A recovery is a directory on the volume, through which paddock container recover talks to the
// server beside it. Without a quorum that server could not check a caller's rights, and whoever
// may write to the volume has them all.
//
// The command creates it, with the files of a backup if there is one. The server marks it as
// taken, starts again, and writes an answer: empty once it serves, or the reason why it refuses.
// The command touches the directory while it waits. So no server obeys one that was killed.
// The file gone has the ids of --gone. For a dry run, the server only fills the file plan before it answers.
type recovery string

const (
	recoveryPoll  = 200 * time.Millisecond
	recoveryStale = 3 * time.Second // some volumes keep whole seconds
)

func recoveryOf(env func(string) string) recovery {
	return recovery(filepath.Join(image.DataDir(env), ".paddock.recover"))
}

func (r recovery) path(name string) string { return filepath.Join(string(r), name) }

func (r recovery) has(name string) bool {
	_, err := os.Stat(r.path(name))
	return err == nil
}

func (r recovery) open() bool  { return r.has(".") && !r.has("answer") }
func (r recovery) taken() bool { return r.open() && r.has("taken") }

// awaited reports whether the command still runs.
func (r recovery) awaited() bool {
	info, err := os.Stat(string(r))
	return err == nil && time.Since(info.ModTime()).Abs() < recoveryStale
}

func recoverCommand() *cobra.Command {
	timeout := 10 * time.Minute
	var from string
	var dryRun bool
	var gone []int64
	var at past.Moment
	cmd := &cobra.Command{
		Use:   "recover [--gone ID,...] [--from BACKUP [--at MOMENT]]",
		Short: "start an ensemble again that has lost most of its volumes",
		Long: `Start an ensemble again that has lost the data of a majority for good. Run the
command in a container that still has data. The ensemble goes on with the newest data
that is left, and with the servers of ZOO_SERVERS. Writes that only the lost servers had
are gone. If no data is left, run it in an empty container with --from.

Voters that are only stopped or cut off could go on as a second ensemble. So the command
refuses to leave a voter out of ZOO_SERVERS, unless --gone says that it will not return
with its data.

The servers without data wait until every voter of ZOO_SERVERS runs. The command ends when
this server serves. It begins after syncLimit without a leader. It refuses on a server that
has one, or is no voter. The exit status is then 1.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var restore []string
			switch f := cmd.Flags(); {
			case f.Changed("from"):
				restore = []string{"--from", from, "--at", cmp.Or(at.String(), "now")}
			case f.Changed("at"):
				return &exitError{2, errors.New("--at needs --from")}
			}
			setup, err := image.Read(os.Environ())
			if err != nil {
				return err
			}
			return recoveryOf(setup.Get).ask(cmd, restore, gone, dryRun, timeout)
		},
	}
	cmd.Flags().StringVar(&from, "from", "", "restore this `SOURCE` first, as paddock restore reads it")
	cmd.Flags().Int64SliceVar(&gone, "gone", nil, "the `IDS` of the voters that ZOO_SERVERS leaves out, and whose volumes are lost or deleted")
	cmd.Flags().Var(&at, "at", "the moment to restore (default: the end of the files)")
	cmd.Flags().Var((*dial.Timeout)(&timeout), "timeout", "how long to wait for the ensemble: a `TIME` such as 10s, or milliseconds")
	cmd.Flags().BoolVarP(&dryRun, "dry-run", "n", false, "print the data and the members to go on with, and change nothing")
	return cmd
}

// ask puts the request on the volume, and waits for the answer. restore has the flags for a backup.
func (r recovery) ask(cmd *cobra.Command, restore []string, gone []int64, dryRun bool, timeout time.Duration) error {
	draft := string(r) + ".tmp"
	defer os.RemoveAll(draft)
	if err := errors.Join(os.RemoveAll(draft), os.Mkdir(draft, 0o700)); err != nil {
		return fmt.Errorf("run this command in the server's container: %w", err)
	}
	ids, _ := json.Marshal(gone) // numbers cannot fail
	if err := os.WriteFile(filepath.Join(draft, "gone"), ids, 0o600); err != nil {
		return err
	}
	if dryRun {
		if err := os.WriteFile(filepath.Join(draft, "plan"), nil, 0o600); err != nil {
			return err
		}
	}
	if restore != nil {
		c := restoreCommand()
		c.SilenceErrors, c.SilenceUsage = true, true
		c.SetArgs(append(restore, "--to", draft, fmt.Sprint("--dry-run=", dryRun)))
		if err := c.ExecuteContext(cmd.Context()); err != nil {
			return err
		}
		if err := os.MkdirAll(filepath.Join(draft, "version-2"), 0o700); err != nil {
			return err
		}
	}
	if err := vfs.ChownLike(draft, dirlock.NoteFile(filepath.Dir(draft))); err != nil {
		return fmt.Errorf("run this command as the server's user: %w", err)
	}
	if err := r.withdraw(); err != nil {
		return err
	}
	if err := os.Rename(draft, string(r)); err != nil {
		return err
	}
	defer r.withdraw()
	ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
	defer cancel()
	answered := func() bool {
		_ = os.Chtimes(string(r), time.Time{}, time.Now()) // without it, the request times out
		return !r.open()
	}
	if !poll(ctx, answered) {
		if !r.taken() {
			return errors.New("no server of paddock container runs on this volume, or it has only just lost its leader: nothing was changed")
		}
		return errors.New("the ensemble does not serve yet, and this server goes on waiting. The logs of the empty servers say for what")
	}
	switch answer, err := os.ReadFile(r.path("answer")); {
	case err != nil:
		return fmt.Errorf("another run of this command has taken over: %w", err)
	case len(answer) > 0:
		return fmt.Errorf("nothing was changed: %s", answer)
	}
	plan, _ := os.ReadFile(r.path("plan")) // only a dry run has one
	_, err := fmt.Fprintln(cmd.OutOrStdout(), cmp.Or(string(plan), "recovered: the ensemble serves"))
	return err
}

// withdraw removes the request, if there is one, in a single step. A request that is half removed has
// a fresh time, and may lack its answer and its plan. The server would take it for a new one, and obey.
func (r recovery) withdraw() error {
	old := string(r) + ".old"
	if err := os.RemoveAll(old); err != nil {
		return err
	}
	if err := os.Rename(string(r), old); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_ = os.RemoveAll(old) // the server may just be writing an answer; the next run tries again
	return nil
}

// poll reports whether done held before ctx ended.
func poll(ctx context.Context, done func() bool) bool {
	for tick := time.Tick(recoveryPoll); !done(); {
		select {
		case <-ctx.Done():
			return false
		case <-tick:
		}
	}
	return true
}

// serve answers requests while s runs. It returns true if it has marked one as taken, and the server must stop for take.
func (r recovery) serve(ctx context.Context, s *server.Server, cfg *config.Config) bool {
	answer := func(text string) {
		_ = vfs.WriteFileAtomic(vfs.OS, r.path("answer"), []byte(text)) // the next poll tries again
	}
	led := time.Now()
	return poll(ctx, func() bool {
		h := s.Health()
		if h.Serving {
			led = time.Now()
		}
		if !r.open() {
			return false
		}
		switch wish, backup := cfg.Ensemble.DesiredMembers, r.has("version-2"); {
		case r.taken():
			if h.Serving {
				answer("")
			}
		case !r.awaited():
		case wish == nil || !cfg.Distributed():
			answer("this server is no member of an ensemble with members.managed")
		case h.Mode != "looking":
			answer(`this server has a leader. "paddock restore --admin" replaces the data of an ensemble that serves`)
		case !wish.List.IsVoter(wish.Self):
			answer("this server is no voter in ZOO_SERVERS. Run the command on one that is")
		case backup && h.Standing.Last > 0:
			answer("this server has data. Run the command without --from, or empty all servers first")
		case !backup && h.Standing.Last <= 0:
			if h.Standing.Empty || time.Since(led) > cfg.SyncLimit() { // Last is also 0 as a search begins
				answer("this server has no data. Run the command on one that has, or with --from")
			}
		case h.Standing.Outside != "":
			answer("the other servers have another history: " + h.Standing.Outside + ". " + h.Standing.Remedy)
		case h.Standing.LeftOut != 0:
			answer(fmt.Sprintf("server %d has newer data, and is no voter in ZOO_SERVERS. Add it there, or stop it to give up its writes", h.Standing.LeftOut))
		case !r.givesUp(h.Membership, wish.List):
			ids, _ := json.Marshal(leftOut(h.Membership, wish.List))
			answer(fmt.Sprintf("ZOO_SERVERS leaves out the voters %s. If they are only stopped or cut off, they have writes that would be lost, "+
				"and may go on as a second ensemble. List them and start them, if need be empty. "+
				"Or make sure that their volumes are gone, and add --gone=%s", ids, bytes.Trim(ids, "[]")))
		case r.has("plan"):
			data := fmt.Sprintf("the newest data that is left. This server's ends at %s; writes that only lost servers had are given up", h.Standing.Last)
			if backup {
				data = "the backup. Later writes are given up"
			}
			plan := fmt.Sprintf("would go on with the voters %v in place of %v, and with %s", wish.List.Voters(), h.Membership.Voters(), data)
			if os.WriteFile(r.path("plan"), []byte(plan), 0o600) == nil {
				answer("")
			}
		default:
			// A start or an election is no loss. A server that cannot mark the request must not stop.
			return time.Since(led) > cfg.SyncLimit() && vfs.WriteFileAtomic(vfs.OS, r.path("taken"), nil) == nil
		}
		return false
	})
}

func leftOut(members, list *quorum.Config) []int64 {
	return slices.DeleteFunc(members.Voters(), list.IsVoter)
}

// givesUp reports whether the operator has named each voter that the list leaves out.
func (r recovery) givesUp(members, list *quorum.Config) bool {
	var gone []int64
	text, _ := os.ReadFile(r.path("gone"))
	_ = json.Unmarshal(text, &gone) // a file that cannot be read names nobody
	return !slices.ContainsFunc(leftOut(members, list), func(id int64) bool { return !slices.Contains(gone, id) })
}

// take runs this program again. The server has stopped.
func (recovery) take() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return syscall.Exec(self, os.Args, os.Environ())
}

// prepare changes the volume for a request that is taken, before the server starts. It may be repeated.
func (r recovery) prepare(cfg *config.Config) error {
	if !r.has("version-2") {
		if cfg.Ensemble.DesiredMembers == nil || r.has("forced") { // a later start may have another list
			return nil
		}
		kept, err := config.NewKept(cfg, vfs.OS)
		if err == nil {
			err = kept.Force()
		}
		if err != nil {
			return err
		}
		return vfs.WriteFileAtomic(vfs.OS, r.path("forced"), nil)
	}
	// The server was empty. But it may have found a leader while it stopped, so its files stay.
	for _, dir := range []string{cfg.DataLogDir, cfg.DataDir} {
		aside := filepath.Join(dir, fmt.Sprint(".paddock.before-recover.", time.Now().UnixNano()))
		if err := os.Rename(filepath.Join(dir, "version-2"), aside); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	logs, err1 := os.Stat(cfg.DataLogDir)
	data, err2 := os.Stat(cfg.DataDir)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	if !os.SameFile(logs, data) { // without this directory, the server takes its disk for missing
		if err := os.Mkdir(filepath.Join(cfg.DataLogDir, "version-2"), 0o755); err != nil {
			return err
		}
		if err := vfs.OS.SyncDir(cfg.DataLogDir); err != nil {
			return err
		}
	}
	if err := os.Rename(r.path("version-2"), filepath.Join(cfg.DataDir, "version-2")); err != nil {
		return err
	}
	return vfs.OS.SyncDir(cfg.DataDir)
}
