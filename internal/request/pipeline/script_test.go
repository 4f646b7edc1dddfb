// SPDX-License-Identifier: Apache-2.0

package pipeline_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"paddock/proto"
)

var rewrite = flag.Bool("rewrite-scripts", false, "write what the pipelines do now into testdata/*.txt")

// TestScripts plays testdata/*.txt. testdata/README.md describes the language.
func TestScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal("no scripts", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			lines := readScript(t, file)
			for rest := lines; len(rest) > 0; {
				n := 1
				for n < len(rest) && !strings.HasPrefix(rest[n].text, "== ") {
					n++
				}
				scenario := take(&rest, n)
				t.Run(scenario[0].text[3:], func(t *testing.T) { playVariants(t, scenario[1:], nil) })
			}
			if *rewrite {
				writeScript(t, file, lines)
			}
		})
	}
}

// line is a line of a script, with the indented lines below it.
type line struct {
	where, text string
	want        []string
	played      bool
}

func (l *line) command() string {
	text, _, _ := strings.Cut(l.text, "#")
	return strings.TrimSpace(text)
}

func readScript(t *testing.T, file string) (lines []*line) {
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(string(data), "== ") {
		t.Fatalf("%s does not begin with a title", file)
	}
	for i, text := range strings.Split(strings.TrimSpace(string(data)), "\n") {
		if want, ok := strings.CutPrefix(text, "\t"); ok {
			last := lines[len(lines)-1]
			last.want = append(last.want, want)
		} else {
			lines = append(lines, &line{where: fmt.Sprint(file, ":", i+1), text: text})
		}
	}
	return lines
}

func writeScript(t *testing.T, file string, lines []*line) {
	var data []byte
	for _, l := range lines {
		data = fmt.Appendln(data, l.text+indent(l.want))
	}
	if err := os.WriteFile(file, data, 0o666); err != nil {
		t.Fatal(err)
	}
}

func indent(lines []string) string { return strings.Join(append([]string{""}, lines...), "\n\t") }

// playVariants plays a scenario once for each combination of the values of its
// "for" lines. vars has the names and values that are chosen so far.
func playVariants(t *testing.T, lines []*line, vars []string) {
	i := slices.IndexFunc(lines, func(l *line) bool { return strings.HasPrefix(l.text, "for $") })
	if i < 0 {
		play(t, lines, strings.NewReplacer(vars...))
		return
	}
	name, values, _ := strings.Cut(strings.TrimPrefix(lines[i].command(), "for "), " in ")
	for value := range strings.SplitSeq(values, " | ") {
		t.Run(name[1:]+"="+value, func(t *testing.T) {
			playVariants(t, slices.Concat(lines[:i], lines[i+1:]), append(slices.Clip(vars), name, value))
		})
	}
}

// scenario is the state of a script that is being played.
type scenario struct {
	*ensemble
	standalone *standalone
	clients    []*namedClient
	held       bool // messages between servers wait for the script
	diverged   bool // a server has applied a transaction that is not in the log
	shownLog   int
	output     []string
}

// namedClient is a client, and what the script has shown of it.
type namedClient struct {
	*client
	name    string
	request proto.ConnectRequest
	ignored bool // only its disconnect is shown

	shownHello, shownEnd bool
	shownReplies         int
}

func play(t *testing.T, lines []*line, vars *strings.Replacer) {
	var l *line
	defer func() {
		switch r := recover().(type) {
		case nil:
		case syntaxError:
			t.Errorf("%s: cannot understand %q", l.where, r)
		default:
			t.Log("at", l.where)
			panic(r)
		}
	}()
	var options words
	for _, l = range lines {
		if rest, ok := strings.CutPrefix(vars.Replace(l.command()), "options "); ok {
			options = strings.Fields(rest)
			break
		}
	}
	s := newScenario(t, options)
	for _, l = range lines {
		command := vars.Replace(l.command())
		if command != "" && !strings.HasPrefix(command, "options ") {
			s.run(command)
		}
		got := s.observe()
		if want := vars.Replace(indent(l.want)); indent(got) != want {
			if !*rewrite || l.played { // all variants must agree
				t.Fatalf("%s: %s\ngot:%s\nwant:%s", l.where, command, indent(got), want)
			}
			l.want = got
		}
		l.played = true
		if t.Failed() {
			t.Fatalf("%s: %s", l.where, command)
		}
	}
	if s.leader == nil || s.diverged {
		return
	}
	s.checkConsistent()
	s.checkExecutedOnce()
	if got := s.observe(); len(got) > 0 {
		t.Errorf("%s: after the last line:%s", l.where, indent(got))
	}
}

func (s *scenario) printf(format string, args ...any) {
	s.output = append(s.output, fmt.Sprintf(format, args...))
}

// observe lets the servers work, and returns the output since the last call.
func (s *scenario) observe() []string {
	if s.standalone != nil {
		s.standalone.commit()
	}
	if s.clock.advance(0); !s.held {
		s.settle()
	}
	for _, c := range s.clients {
		if c.receive(); c.ignored {
			c.shownHello, c.shownReplies = true, len(c.received)
		}
		if c.hello != nil && !c.shownHello {
			c.shownHello = true
			s.printf("%s <- %s", c.name, s.describeHello(c))
		}
		for _, r := range c.received[c.shownReplies:] {
			s.printf("%s <- %s", c.name, describe(c.requests[r.xid], r))
			s.checkZxid(c, r)
		}
		c.shownReplies = len(c.received)
		if c.disconnected.Load() && !c.closed && !c.shownEnd {
			c.shownEnd = true
			s.printf("%s is disconnected", c.name)
		}
	}
	return take(&s.output, all)
}

func (s *scenario) describeHello(c *namedClient) (text string) {
	switch id := c.session(); {
	case id == 0 && c.hello.TimeOut == 0:
		text = "session expired"
	case !c.established() || c.hello.TimeOut != c.request.TimeOut:
		text = fmt.Sprintf("unexpected %+v", *c.hello)
	case s.sessionName(id) == c.name && id>>56 == c.server.id:
		text = "new session"
	default:
		text = "session of " + s.sessionName(id)
	}
	if c.hello.ReadOnly {
		text += ", read-only"
	}
	return text
}

// sessionName returns the name of the first client that had the session.
func (s *scenario) sessionName(id int64) string {
	for _, c := range s.clients {
		if c.session() == id {
			return c.name
		}
	}
	return proto.SessionID(id).String()
}

// checkZxid checks the zxid of a reply, which scripts do not show.
func (s *scenario) checkZxid(c *namedClient, r reply) {
	want := r.zxid
	if r.code == proto.ErrNotReadOnly {
		want = c.server.state().zxid
	}
	for _, txn := range s.txns(0) {
		if r.code == proto.OK && txn.Session == c.session() && txn.Cxid == r.xid && txn.Type == c.requests[r.xid].op {
			want = txn.Zxid
		}
	}
	if r.zxid != want {
		s.t.Errorf("%s: the reply to xid %d has zxid %s, want %s", c.name, r.xid, r.zxid, want)
	}
}
