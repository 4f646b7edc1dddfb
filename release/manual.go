// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"paddock/release/site"
)

var completions = []struct{ shell, file string }{
	{"bash", "bash-completion/completions/paddock"},
	{"zsh", "zsh/site-functions/_paddock"},
	{"fish", "fish/vendor_completions.d/paddock.fish"},
}

// findGenerator returns the path of mdBook, or "" if the packages may do without the site. Somebody who only wants
// an image or a wheel needs no other program than Go.
func (c checks) findGenerator() (string, error) {
	mdbook, err := site.Generator()
	if err != nil && !c.requireSite {
		fmt.Fprintln(os.Stderr, "release: warning: the manual's site is left out:", err)
		return "", nil
	}
	return mdbook, err
}

// site returns the manual as a site, in the directory html.
func (r *release) site() ([]file, error) {
	if r.mdbook == "" {
		return nil, nil
	}
	built, err := site.Build(os.DirFS(repository), r.mdbook)
	if err != nil {
		return nil, err
	}
	var files []file
	for _, name := range slices.Sorted(maps.Keys(built)) {
		files = append(files, file{name: "html/" + name, mode: 0o644, data: built[name]})
	}
	return files, nil
}

// documentation returns the manual, and the man pages and completion of program.
func (r *release) documentation(program string) ([]file, error) {
	files, err := readTrees("README.md", "CHANGELOG.md", "SECURITY.md", "docs", "deploy")
	if err != nil {
		return nil, err
	}
	html, err := r.site()
	if err != nil {
		return nil, err
	}
	files = below("doc/paddock/", append(files, html...))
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
	"Flags:": "OPTIONS", "Global Flags:": "OPTIONS", "TLS Flags:": "OPTIONS", "Login Flags:": "OPTIONS",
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
		case section == "OPTIONS": // a wrapped description continues
			text[section] += `\&` + roff.Replace(strings.TrimSpace(line)) + "\n"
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
