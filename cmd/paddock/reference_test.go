// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"paddock/internal/cli/shell"
	"paddock/internal/config"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/commands.md from the commands")

const referenceFile = "../../docs/reference/commands.md"

func TestReferenceIsUpToDate(t *testing.T) {
	want := reference(t)
	if *rewrite {
		must(t, os.WriteFile(referenceFile, []byte(want), 0o644))
	}
	got, err := os.ReadFile(referenceFile)
	must(t, err)
	if string(got) != want {
		t.Errorf("%s differs from the commands; run this test with -rewrite", referenceFile)
	}
}

const referenceHead = `# Commands

<!-- Do not edit: go test ./cmd/paddock -run TestReferenceIsUpToDate -rewrite generates this page. -->

This page lists every ~paddock~ command and flag, and every [shell command](#commands-of-the-shell).
~paddock COMMAND --help~ prints the same text. Flags begin with two dashes; the shell also takes one, as zkCli does.
[Conventions](conventions.md) explains connect strings, sources, points in time (~POINT~) and exit statuses.
`

// A flagGroup appears once on the page, and the commands that have it link to it.
type flagGroup struct {
	title, text string
	names       []string
	example     string // a command that has the group
	help        string // text that is cut from each command's help; if empty, the flags alone decide
}

var (
	tlsGroup = flagGroup{
		title: "TLS flags",
		text:  "Each of these commands also reads zkCli's properties from ~CLIENT_JVMFLAGS~ and ~JVMFLAGS~.",
		names: strings.Fields("tls tls-truststore tls-truststore-password-file tls-keystore tls-cert " +
			"tls-keystore-password-file client-configuration"),
		example: "undo",
	}
	sessionGroup = flagGroup{
		title: "session flags",
		text:  "These apply to commands that open a session. Choose at most one of DIGEST-MD5, Kerberos and a JAAS file.",
		names: strings.Fields("server timeout auth auth-file sasl-user sasl-password-file " +
			"kerberos keytab principal server-principal jaas"),
		example: "undo",
	}
	adminGroup = flagGroup{
		title:   "admin flags",
		text:    "```text" + rightsHelp + "\n```",
		names:   strings.Fields("admin auth auth-file"),
		example: "admin end-session",
		help:    rightsHelp,
	}
	commonFlags = []flagGroup{adminGroup, tlsGroup, sessionGroup}
)

func (g flagGroup) appliesTo(cmd *cobra.Command) bool {
	missing := func(name string) bool { return cmd.Flags().Lookup(name) == nil }
	return !slices.ContainsFunc(g.names, missing) && strings.Contains(cmd.Long, g.help)
}

func (g flagGroup) link() string { return link(g.title, g.title) }

// below yields all commands below cmd, each before its own.
func below(cmd *cobra.Command) iter.Seq[*cobra.Command] {
	var all []*cobra.Command
	for _, sub := range cmd.Commands() {
		all = slices.AppendSeq(append(all, sub), below(sub))
	}
	return slices.Values(all)
}

// page is Markdown under construction.
type page struct{ strings.Builder }

func (p *page) printf(format string, args ...any) { fmt.Fprintf(p, format, args...) }

func (p *page) row(cells ...string) {
	for _, cell := range cells {
		p.printf("| %s ", strings.ReplaceAll(cell, "|", `\|`))
	}
	p.printf("|\n")
}

func (p *page) table(heads ...string) {
	p.printf("\n")
	p.row(heads...)
	p.printf("%s|\n", strings.Repeat("|---", len(heads)))
}

// prose turns the tildes of this file's texts into backquotes.
func prose(text string) string { return strings.ReplaceAll(text, "~", "`") }

func link(text, heading string) string {
	return "[" + text + "](#" + strings.ToLower(strings.ReplaceAll(heading, " ", "-")) + ")"
}

func reference(t *testing.T) string {
	var p page
	program := root()
	p.WriteString(prose(referenceHead))
	for _, group := range append(program.Groups(), &cobra.Group{Title: "Other"}) {
		p.table(strings.TrimSuffix(group.Title, ":"), "")
		for _, cmd := range program.Commands() {
			if cmd.GroupID == group.ID {
				p.row(link("`"+cmd.Name()+"`", cmd.CommandPath()), cmd.Short)
			}
		}
	}
	for cmd := range below(program) {
		p.command(t, cmd)
	}
	p.printf("\n## Common flags\n")
	for _, group := range commonFlags {
		example, _, err := program.Find(strings.Fields(group.example))
		must(t, err)
		heading := strings.ToUpper(group.title[:1]) + group.title[1:]
		p.printf("\n### %s\n\n%s\n", heading, prose(group.text))
		p.table("flag", "meaning")
		for _, name := range group.names {
			p.flag(example.Flags().Lookup(name))
		}
	}
	p.shell(t)
	return p.String()
}

func (p *page) command(t *testing.T, cmd *cobra.Command) {
	p.printf("\n%s %s\n", strings.Repeat("#", len(strings.Fields(cmd.CommandPath()))), cmd.CommandPath())
	if cmd.HasSubCommands() && cmd.Long == "" && !cmd.HasFlags() {
		return // the table at the top of the page already has its summary
	}
	p.printf("\n")
	if cmd.Name() == "cli" {
		p.printf("```text\n%s```\n\nIt takes the %s and the %s.\n", shellOptions(t),
			tlsGroup.link(), sessionGroup.link())
		return
	}
	text := strings.TrimSuffix(cmd.UseLine(), " [flags]") + "\n\n" + cmd.Long
	if cmd.Long == "" {
		text += cmd.Short
	}
	if cmd.Example != "" {
		text += "\n\nExamples:\n" + cmd.Example
	}
	var common, links []string
	for _, group := range commonFlags {
		if group.appliesTo(cmd) {
			common = append(common, group.names...)
			links = append(links, group.link())
			text = strings.Replace(text, group.help, "", 1)
		}
	}
	takesPoint := strings.Contains(text, momentHelp)
	text = strings.Replace(text, momentHelp+"\n", "", 1)
	text = strings.ReplaceAll(text, "\n\n\n", "\n\n") // left by an omitted paragraph
	p.printf("```text\n%s\n```\n", text)
	if takesPoint {
		p.printf("\n`POINT` is a [point in time](conventions.md#points-in-time).\n")
	}

	begun := false
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if slices.Contains(common, f.Name) {
			return
		}
		if !begun {
			p.table("flag", "meaning")
		}
		begun = true
		p.flag(f)
	})
	if links != nil {
		p.printf("\nIt takes the %s.\n", strings.Join(links, " and the "))
	}
}

func (p *page) flag(f *pflag.Flag) {
	value, meaning := pflag.UnquoteUsage(f)
	name := "`" + strings.TrimSpace("--"+f.Name+" "+strings.ToUpper(value)) + "`"
	if f.Shorthand != "" {
		name = "`-" + f.Shorthand + "`, " + name
	}
	switch f.DefValue {
	case "", "false", "0", "[]":
	case config.DefaultDataDir(os.Getenv):
		meaning += " (default: the data directory of `paddock server` without a file)"
	default:
		meaning += " (default " + f.DefValue + ")"
	}
	p.row(name, meaning)
}

func shellOutput(t *testing.T, args ...string) string {
	var out strings.Builder
	if status := shell.Run(t.Context(), args, strings.NewReader(""), &out, io.Discard); status != 0 {
		t.Fatalf("cli %s: status %d", args, status)
	}
	return out.String()
}

// shellOptions returns the shell's usage text without the common flags and the commands.
func shellOptions(t *testing.T) (text string) {
	head, _, _ := strings.Cut(shellOutput(t, "help"), "\nTLS")
	for line := range strings.Lines(head) {
		name, _, _ := strings.Cut(strings.TrimLeft(line, "\t-"), " ")
		if !slices.Contains(slices.Concat(tlsGroup.names, sessionGroup.names), name) {
			text += strings.ReplaceAll(line, "\t", "  ")
		}
	}
	return text
}

func (p *page) shell(t *testing.T) {
	var help struct {
		Commands []struct{ Name, Usage string }
	}
	must(t, json.Unmarshal([]byte(shellOutput(t, "--json", "help")), &help))
	p.printf("\n## Commands of the shell\n\nPass these as arguments to `paddock cli`, or one per line on its input. All accept `--json`.\n")
	p.table("syntax", "what it does")
	for _, c := range help.Commands {
		if shell.Description(c.Name) == "" {
			t.Errorf("%s has no description", c.Name)
		}
		p.row("`"+c.Usage+"`", prose(shell.Description(c.Name)))
	}
}
