// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"paddock/internal/cli/output"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/store"
	"paddock/internal/ops/history/undo"
	"paddock/internal/ops/probe/control"
	"paddock/proto"
)

// restoreFlags are those of paddock restore.
type restoreFlags struct {
	from  *string
	at    past.Moment
	to    string
	admin []string
	path  string
	writeFlags
}

func restoreCommand() *cobra.Command {
	var r restoreFlags
	cmd := &cobra.Command{
		Use:   "restore --from SOURCE|- [--at MOMENT] --to TARGET | --admin HOST:PORT,... | --path PATH --server HOST:PORT,...",
		Short: "restore data to a point in time",
		Long: `Restore the tree to a point in time from a server's files, a backup, backup archives or an
admin server snapshot. --dry-run prints the restore point, the target and what would be lost.

--to writes to a stopped server's directories, which must be empty or unchanged since an earlier
restore. In an ensemble, start that server first, then the others with empty directories.
--admin replaces all data in a running server or ensemble. Run it on the leader's host as root
or the server's user, or pass --auth: digest:USER:PASSWORD, x509: or ip: (the default).
In both cases, stop your applications first.

--path restores one subtree on a running server using ordinary writes: it creates,
overwrites and deletes znodes. Versions and sequence counters never decrease. Stop the
applications that use the subtree first. If it has ephemeral znodes, the command lists their
sessions. Without -i, it then waits ten seconds if standard error is a terminal, and continues.

` + momentHelp + `
The exit status is 1 if the restore fails or is canceled, and 2 for a usage error.`,
		Example: `  paddock restore --from /var/backups/zookeeper --to /etc/zookeeper/zoo.cfg
  paddock restore --from /var/backups/zookeeper --at 90m --admin localhost:8080
  paddock restore --from /var/backups/zookeeper --at 90m --path /config -i --server zk1:2181`,
		Args: r.check,
		RunE: func(cmd *cobra.Command, _ []string) error { return r.run(cmd.Context()) },
	}
	r.from = fromFlag(cmd)
	r.define(cmd)
	f := cmd.Flags()
	f.Var(&r.at, "at", "the point in time to restore (default: latest)")
	f.StringVar(&r.to, "to", "", "write to this `TARGET`: a zoo.cfg, a data directory or DATADIR,DATALOGDIR")
	f.StringSliceVar(&r.admin, "admin", nil, "send the tree to the leader among these admin `SERVERS`: HOST:PORT or URLs")
	f.StringVar(&r.path, "path", "", "write the subtree at `PATH` to --server")
	f.BoolVar(&r.options.KeepNew, "keep-new", false, "with --path: do not delete znodes")
	return cmd
}

func (r *restoreFlags) check(cmd *cobra.Command, args []string) error {
	if r.path != "" && len(args) == 0 && r.to == "" && len(r.admin) == 0 {
		return r.checkWrite(cmd, r.path)
	}
	if err := r.checkUnused(cmd.Flags()); err != nil {
		return err
	}
	if store.IsURL(r.to) {
		return errors.New("--to takes no URL: it names the directories of a server, and --from the backup")
	}
	// The default of --from must not replace the data of some other server.
	if len(args) > 0 || (r.to == "") == (len(r.admin) == 0) || !cmd.Flags().Changed("from") {
		return errors.New("usage: " + cmd.UseLine())
	}
	return nil
}

// checkUnused refuses the flags that a whole restore would ignore.
func (r *restoreFlags) checkUnused(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		forAdmin := f.Name == "auth" || f.Name == "client-configuration" || strings.HasPrefix(f.Name, "tls")
		switch {
		case err != nil, slices.Contains([]string{"from", "at", "to", "admin", "json", "dry-run"}, f.Name):
		case !forAdmin:
			err = fmt.Errorf("--%s is for a subtree: use --path PATH, without --to, --admin or arguments", f.Name)
		case r.to != "":
			err = fmt.Errorf("--%s is for --admin and --path: --to connects to no server", f.Name)
		}
	})
	return err
}

func (r *restoreFlags) run(ctx context.Context) error {
	if r.path != "" {
		return r.subtree(ctx)
	}
	files, err := openPeriod(*r.from, r.at, r.at)
	if err != nil {
		return err
	}
	restore := r.online
	if r.to != "" {
		restore = r.offline
	}
	done, err := restore(ctx, files)
	if err != nil {
		return plainInterrupt(err)
	}
	return output.Restored(os.Stdout, r.json, done, r.dryRun)
}

func (r *restoreFlags) subtree(ctx context.Context) error {
	if err := load(&r.login); err != nil {
		return err
	}
	files, c, err := r.open(ctx, *r.from, r.at, r.at, r.path)
	if err != nil {
		return err
	}
	defer c.Close()
	return r.write(ctx, files, c, func([]proto.SessionID) (*undo.Target, error) { return undo.At(ctx, files, r.path, r.at) })
}

func (r *restoreFlags) offline(ctx context.Context, files *past.Files) (backup.Restore, error) {
	to, err := past.Locate(r.to)
	if err != nil {
		return backup.Restore{}, fmt.Errorf("--to: %w", err)
	}
	return backup.RestoreDir(ctx, files, r.at, to.DataDir, to.LogDir, r.dryRun)
}

func (r *restoreFlags) online(ctx context.Context, files *past.Files) (backup.Restore, error) {
	if err := load(&r.login); err != nil {
		return backup.Restore{}, err
	}
	header := "ip"
	for _, a := range r.login.Auth { // the admin server takes one, so the last wins
		header = strings.TrimSpace(a.Scheme + " " + a.Data)
	}
	to := control.Admin{Servers: r.admin, Authorization: header, TLS: r.login.TLS(), AsOwner: true}
	return backup.RestoreOnline(ctx, files, r.at, to, r.dryRun)
}
