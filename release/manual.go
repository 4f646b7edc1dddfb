// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

var completions = []struct{ shell, file string }{
	{"bash", "bash-completion/completions/paddock"},
	{"zsh", "zsh/site-functions/_paddock"},
	{"fish", "fish/vendor_completions.d/paddock.fish"},
}

// documentation returns the manual, and the man pages and completion of program.
func (r *release) documentation(program string) ([]file, error) {
	files, err := readTrees("README.md", "CHANGELOG.md", "docs", "deploy")
	if err != nil {
		return nil, err
	}
	files = below("doc/paddock/", files)
	for _, c := range completions {
		script, err := output(nil, program, "completion", c.shell)
		if err != nil {
			return nil, err
		}
		files = append(files, file{name: c.file, mode: 0o644, data: []byte(script)})
	}
	pages, err := r.manPages(program, nil, summary)
	return append(files, pages...), err
}

var (
	commandList = regexp.MustCompile(`(?m)^Available Commands:\n(  .*\n)+`)
	heading     = regexp.MustCompile(`(?m)^[A-Z].*:$`)
	commandLine = regexp.MustCompile(`(?m)^  (\S+) +(.*)$`)
)

// manPages returns the pages of a command and of all commands below it. They are made from the help,
// because cobra's generator would link a Markdown parser into the server.
func (r *release) manPages(program string, command []string, short string) ([]file, error) {
	args := append([]string{"help"}, command...)
	if slices.Equal(command, []string{"cli"}) {
		args = []string{"cli", "help"} // cobra knows neither its options nor its commands
	}
	help, err := output(nil, program, args...)
	if err != nil {
		return nil, err
	}
	name := strings.Join(append([]string{"paddock"}, command...), "-")
	var pages []file
	var related []string
	if len(command) > 0 {
		related = append(related, "paddock")
	} else { // the program lists its commands in groups
		help = heading.ReplaceAllStringFunc(help, func(h string) string {
			if sections[h] != "" {
				return h
			}
			return "Available Commands:"
		})
	}
	for _, sub := range commandLine.FindAllStringSubmatch(strings.Join(commandList.FindAllString(help, -1), ""), -1) {
		more, err := r.manPages(program, append(slices.Clone(command), sub[1]), sub[2])
		if err != nil {
			return nil, err
		}
		pages, related = append(pages, more...), append(related, name+"-"+sub[1])
	}
	page := r.manPage(name, short, help, related)
	return append(pages, file{name: "man/man1/" + name + ".1.gz", mode: 0o644, data: gzipped([]byte(page))}), nil
}

// sections maps cobra's headings to those of a man page.
var sections = map[string]string{
	"Usage:": "SYNOPSIS", "Aliases:": "ALIASES", "Examples:": "EXAMPLES", "Available Commands:": "COMMANDS",
	"Flags:": "OPTIONS", "Global Flags:": "OPTIONS",
}

var (
	roff = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`)
	item = regexp.MustCompile(`^ +(-.*?)  +(.*)$|^  (\w\S*) +(.*)$`) // a flag or a command, and its description
)

func (r *release) manPage(name, short, help string, related []string) string {
	section, text := "DESCRIPTION", map[string]string{}
	for line := range strings.SplitSeq(help, "\n") {
		m := item.FindStringSubmatch(line)
		switch {
		case sections[line] != "":
			section = sections[line]
		case strings.HasPrefix(line, `Use "paddock`):
		case line == "":
			text[section] += ".PP\n"
		case m != nil && (section == "OPTIONS" || section == "COMMANDS"):
			text[section] += fmt.Sprintf(".TP\n\\fB%s\\fR\n\\&%s\n", roff.Replace(m[1]+m[3]), roff.Replace(m[2]+m[4]))
		case line[0] == ' ' || line[0] == '\t':
			text[section] += ".nf\n" + roff.Replace(line) + "\n.fi\n"
		default:
			text[section] += `\&` + roff.Replace(line) + "\n"
		}
	}
	text["NAME"] = roff.Replace(name+" - "+short) + "\n"
	text["SEE ALSO"] = roff.Replace(strings.Join(related, "(1), ")) + "(1)\n.PP\nThe manual is in /usr/share/doc/paddock.\n"
	page := fmt.Sprintf(".TH %s 1 %s \"paddock %s\"\n.nh\n.ad l\n", strings.ToUpper(name), r.time.Format(time.DateOnly), r.version)
	for _, s := range []string{"NAME", "SYNOPSIS", "DESCRIPTION", "ALIASES", "COMMANDS", "OPTIONS", "EXAMPLES", "SEE ALSO"} {
		if text[s] != "" {
			page += ".SH " + s + "\n" + text[s]
		}
	}
	return page
}
