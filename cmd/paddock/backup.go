// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"paddock/internal/cli/output"
	"paddock/internal/cli/terminal"
	"paddock/internal/ops/evidence"
	"paddock/internal/ops/history/backup"
	"paddock/internal/ops/history/chains"
	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/provenance"
	"paddock/internal/ops/history/store"
	"paddock/internal/ops/probe/words"
	"paddock/internal/ops/target"
	"paddock/internal/sys/userdir"
	"paddock/proto"
)

// backupFlags are those of paddock backup.
type backupFlags struct {
	backup.Options
	from     *string
	source   target.BackupSource
	after    *proto.Zxid
	json     bool
	conn     *target.Resolver
	schedule scheduleFlags
}

func backupCommand() *cobra.Command {
	b := backupFlags{conn: new(target.Resolver)}
	cmd := &cobra.Command{
		Use:   "backup DIR|s3://BUCKET/PREFIX|-",
		Short: "take a full or incremental backup",
		Long: `Back up a server's snapshots and logs up to its last committed transaction. The server
can be running. If DIR already contains a backup, only new data is copied. With -, write
a tar archive to standard output and the report to standard error.

` + localHelp + `

Backups are stored as chains: a full backup plus incrementals. A gap in the logs starts a new chain.
In S3, or with --every or --keep-for, a new chain also starts at least daily.
S3 credentials, region and endpoint come from the usual AWS files and variables, such as AWS_ENDPOINT_URL.
AWS_S3_SSE=AES256 or aws:kms enables server-side encryption; AWS_S3_SSE_KMS_KEY_ID selects the key.

The backup fails if the files end before the last transaction that the server reports. An ensemble
member must be reachable. Each run checks the last chain against its checksums. A full backup also
runs a test restore, which proves that the tree can be built, and needs the server's memory.
An incremental run only proves that the server's files produce the digests recorded in them. That needs
little memory, unless the files have no digests. To test a restore of every chain, use backup verify.
The exit status is 1 if the backup fails, and 2 for a usage error.`,
		Example: `  paddock backup --from /etc/zookeeper/zoo.cfg /var/backups/zookeeper
  paddock backup --from /etc/zookeeper/zoo.cfg s3://backups/zk --every 1h --keep-for 7d
  ssh zk1 paddock backup --from /etc/zookeeper/zoo.cfg - | gzip > zookeeper.tar.gz`,
		Args: b.check,
		RunE: func(cmd *cobra.Command, args []string) error {
			return plainInterrupt(userdir.Explain(b.run(cmd.Context(), args[0])))
		},
	}
	b.from = fromFlag(cmd)
	connectFlags(cmd, b.conn, target.Anonymous)
	b.schedule.define(cmd)
	f := cmd.Flags()
	f.StringVar(&b.source.Server, "server", "", "the client address of the server being backed up, as `HOST:PORT` (default: from zoo.cfg or the data directory)")
	f.BoolVar(&b.Uncommitted, "uncommitted", false, "copy a stopped member's whole log, including any uncommitted tail")
	f.BoolVar(&b.Newest, "newest", false, "start a new chain or an archive at the server's latest snapshot")
	f.BoolVar(&b.NoTrial, "no-trial", false, "skip the test restore and the digest check")
	f.BoolVar(&b.Fast, "fast", false, "do not throttle the backup")
	f.BoolVar(&b.json, "json", false, "print the report as JSON")
	f.Func("after", "make the archive on standard output incremental, after this `ZXID`", func(s string) error {
		z, err := past.ParseZxid(s)
		b.after = &z
		return err
	})
	cmd.AddCommand(verifyBackupCommand(), seriesCommand())
	return cmd
}

func verifyBackupCommand() *cobra.Command {
	var from string
	var json bool
	cmd := &cobra.Command{
		Use:   "verify SOURCE|-",
		Short: "check that a backup can be restored",
		Long: `Check each chain against its manifest, and rebuild the tree in memory from each snapshot and the
logs after it. Unlike an incremental backup, this proves that the stored files can be restored, and it
needs as much memory as the server. Print the time ranges that can be restored. Nothing is written.

The exit status is 1 if a part is missing or corrupt or the check fails, and 2 for a usage error.`,
		Example: `  paddock backup verify /var/backups/zookeeper
  paddock backup verify monday.tar.gz,tuesday.tar.gz`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 || (len(args) == 1) == (from != "") {
				return errors.New("usage: " + cmd.UseLine())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if from = append(args, from)[0]; chains.In(from) {
				return plainInterrupt(verifyChains(cmd.Context(), from, json))
			}
			return verifyBackup(cmd.Context(), from, json)
		},
	}
	cmd.Flags().StringVar(&from, "from", "", "read this `SOURCE`, as if it were the argument")
	cmd.Flags().BoolVar(&json, "json", false, "print one JSON object per line")
	return cmd
}

func verifyBackup(ctx context.Context, from string, json bool) error {
	files, err := openFiles(from)
	if err != nil {
		return err
	}
	ranges, end, err := files.Verify(ctx)
	files.Progress.Clear()
	printErr := output.Verified(os.Stdout, json, ranges, end, err == nil) // a damaged backup may have sound ranges
	return cmp.Or(plainInterrupt(err), printErr)
}

func (b *backupFlags) check(cmd *cobra.Command, args []string) error {
	b.source.From, b.source.Named = *b.from, cmd.Flags().Changed("from")
	switch {
	case len(args) != 1 || args[0] == "":
		return errors.New("usage: " + cmd.UseLine())
	case args[0] != "-" && b.after != nil:
		return errors.New("--after is for archives only: a backup to a directory is incremental automatically")
	case args[0] == "-" && terminal.Is(os.Stdout):
		return errors.New("standard output is a terminal: redirect the archive")
	}
	return b.schedule.check(*b.from, args[0])
}

// openServer completes b.Options.
func (b *backupFlags) openServer(ctx context.Context) error {
	if err := load(b.conn); err != nil {
		return err
	}
	files, err := b.conn.BackupFiles(ctx, &b.source)
	if err != nil {
		return err
	}
	if err := b.From(ctx, files); err != nil {
		return err
	}
	var found *evidence.Finding // one comparison serves all attempts of a run
	b.Srvr = func() (words.Srvr, error) {
		srvr, addr, err := b.askSrvr(ctx, files)
		if errors.Is(err, words.ErrNotServing) {
			return srvr, fmt.Errorf("%s: %w", addr, err)
		}
		if err != nil || b.ownsPort(files, srvr) {
			return srvr, err
		}
		if found == nil {
			found = new(provenance.RelateAt(ctx, files, addr, b.conn.Words(target.ProbeTime)))
		}
		if found.For(evidence.AskForEnd) == evidence.Refuse {
			return srvr, found.Err(files.String(), addr)
		}
		return srvr, nil
	}
	return nil
}

// ownsPort reports whether the zoo.cfg of the files vouches for the server at its port. Apache's server leaves
// no note, and a session for each run would add transactions to an idle one.
func (b *backupFlags) ownsPort(files *past.Files, srvr words.Srvr) bool {
	note, _ := files.Note()
	byConfig := files.Config != nil && b.source.Server == "" && note.DataDir == ""
	return byConfig && files.Config.Distributed() == (srvr.Mode != "standalone")
}

func (b *backupFlags) run(ctx context.Context, to string) error {
	if err := chains.CheckNoHistory(ctx, to); err != nil {
		return err
	}
	if to != "-" {
		return b.toChains(ctx, to)
	}
	if err := b.openServer(ctx); err != nil {
		return err
	}
	endOnSignals() // a write to a pipe may block, and there is nothing to clean up
	r, err := backup.ToStream(ctx, b.Options, os.Stdout, b.after)
	if err != nil {
		return err
	}
	for _, text := range r.Warnings {
		printWarning(text)
	}
	return output.Backup(os.Stderr, b.json, r)
}

// announceNewDestination names a directory that the backup is about to create, because "paddock backup list" looks
// like a subcommand. It prints only on a terminal, since cron mails any output.
func announceNewDestination(to string) {
	if store.IsURL(to) || !terminal.Is(os.Stderr) {
		return
	}
	_, err := os.Stat(to)
	if errors.Is(err, fs.ErrNotExist) {
		dir, _ := filepath.Abs(to)
		fmt.Fprintln(os.Stderr, "paddock: creating the backup directory", cmp.Or(dir, to))
		if slices.Contains([]string{".tar", ".tgz", ".gz"}, filepath.Ext(to)) {
			fmt.Fprintln(os.Stderr, "paddock: for an archive, use - as the destination: paddock backup - > FILE")
		}
	}
}

// askSrvr also returns the address that it has asked.
func (b *backupFlags) askSrvr(ctx context.Context, files *past.Files) (words.Srvr, string, error) {
	addr, err := b.conn.BackupAddr(files, b.source.Server)
	if err != nil {
		return words.Srvr{}, "", err
	}
	srvr, err := b.conn.Words(10*time.Second).Srvr(ctx, addr)
	return srvr, addr, err
}

// plainInterrupt replaces the error of a read or a write that a signal has ended.
func plainInterrupt(err error) error {
	if errors.Is(err, context.Canceled) {
		return errors.New("interrupted: no data was changed")
	}
	return err
}
