// SPDX-License-Identifier: Apache-2.0

//go:build unix

package shell

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/servertest"
)

// A pane is the shell in tmux, which is a real terminal with widths of its own.
type pane struct {
	t            *testing.T
	socket, addr string
}

// openPane starts the shell in 50 columns and 12 rows, on a server that has run the commands.
func openPane(t *testing.T, commands string) *pane {
	if _, err := exec.LookPath("tmux"); err != nil {
		t.Skip("needs tmux")
	}
	t.Parallel()
	dir, err := os.MkdirTemp("", "tmux") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	p := &pane{t, filepath.Join(dir, "socket"), serverWith(t, commands)}
	t.Cleanup(func() {
		p.command("kill-server").Run()
		os.RemoveAll(dir)
	})
	// The prompt has 35 columns, as "[zk: 127.0.0.1:12345(CONNECTED) 0] ".
	columns := 50 + len(p.addr) - len("127.0.0.1:12345")
	p.tmux("new-session", "-d", "-x", fmt.Sprint(columns), "-y", "12", "env", beShell+"=-server "+p.addr, os.Args[0])
	return p.shows("0] |").press("C-l").showsOnly("0] |")
}

func (p *pane) command(args ...string) *exec.Cmd {
	cmd := exec.Command("tmux", append([]string{"-u", "-f", os.DevNull, "-S", p.socket}, args...)...)
	cmd.Env = []string{"LC_ALL=C.UTF-8", "PADDOCK_HISTORY=", "PATH=" + os.Getenv("PATH")}
	return cmd
}

func (p *pane) tmux(args ...string) string {
	p.t.Helper()
	out, err := p.command(args...).CombinedOutput()
	if err != nil {
		p.t.Fatalf("tmux %q: %v: %s", args, err, out)
	}
	return string(out)
}

func (p *pane) types(text string) *pane { p.tmux("send-keys", "-l", text); return p }

func (p *pane) press(keys string) *pane {
	p.tmux(append([]string{"send-keys"}, strings.Fields(keys)...)...)
	return p
}

// pastes uses brackets only if the shell has asked for them, as every terminal does.
func (p *pane) pastes(text string) *pane {
	p.tmux("set-buffer", text, ";", "paste-buffer", "-p")
	return p
}

// screen returns the rows, with | at the cursor and with only the number of each prompt.
func (p *pane) screen() string {
	out := p.tmux("display-message", "-p", "#{cursor_x} #{cursor_y}", ";", "capture-pane", "-p")
	var x, y int
	fmt.Sscan(out, &x, &y)
	rows := strings.Split(out, "\n")[1:]
	before, after := "", []rune(rows[y]+strings.Repeat(" ", x+1))
	for ; x > 0 || columnsOf(after[0]) == 0; after = after[1:] {
		before, x = before+string(after[0]), x-columnsOf(after[0])
	}
	rows[y] = strings.TrimRight(before+"|"+string(after), " ")
	return strings.ReplaceAll(strings.TrimRight(strings.Join(rows, "\n"), "\n"), "[zk: "+p.addr+"(CONNECTED) ", "")
}

// columnsOf knows the characters of these tests, and shares nothing with the editor.
func columnsOf(r rune) int {
	switch {
	case r >= 0x300 && r < 0x370:
		return 0
	case r >= 0x4e00:
		return 2
	}
	return 1
}

func (p *pane) await(rows []string, match func(got, want string) bool) *pane {
	p.t.Helper()
	want := strings.Join(rows, "\n")
	for deadline, poll := time.Now().Add(servertest.Patience), time.Tick(20*time.Millisecond); ; {
		got := p.screen()
		if match(got, want) {
			return p
		}
		if (<-poll).After(deadline) {
			p.t.Fatalf("the screen shows\n%s\nand not\n%s", got, want)
		}
	}
}

// shows waits until the screen ends with the rows.
func (p *pane) shows(rows ...string) *pane { p.t.Helper(); return p.await(rows, strings.HasSuffix) }

func (p *pane) showsOnly(rows ...string) *pane {
	p.t.Helper()
	return p.await(rows, func(got, want string) bool { return got == want })
}

func (p *pane) stores(path, want string) *pane {
	p.t.Helper()
	if got, _, _ := paddock(p.t, "-server", p.addr, "get", path); got != want+"\n" {
		p.t.Fatalf("%s has %q, want %q", path, got, want)
	}
	return p
}

func TestTmuxEditsWideText(t *testing.T) {
	p := openPane(t, "create /a")
	p.types("set /a 你好世界").showsOnly("0] set /a 你好世界", "|")
	p.press("BSpace BSpace").showsOnly("0] set /a 你好|")
	p.types("e\u0301朋友们").showsOnly("0] set /a 你好e\u0301朋", "友们|") // one column stays empty
	p.press("Left Left").showsOnly("0] set /a 你好e\u0301朋", "|友们")
	p.press("Left Left").showsOnly("0] set /a 你好|e\u0301朋", "友们")
	p.press("DC").showsOnly("0] set /a 你好|朋友", "们")
	p.types("o\u0308").showsOnly("0] set /a 你好o\u0308|朋", "友们")
	p.press("Enter").showsOnly("0] set /a 你好o\u0308朋", "友们", "1] |").stores("/a", "你好o\u0308朋友们")
}

func TestTmuxCompletesAndRecalls(t *testing.T) {
	p := openPane(t, "create /配置一 甲\ncreate /配置二 乙")
	p.types("get /配").press("Tab").showsOnly("0] get /配置|")
	p.press("Tab").showsOnly("配置一  配置二", "0] get /配置|")
	p.types("二").press("Enter").shows("0] get /配置二", "乙", "1] |")
	p.types("set /配置一 很长很长的值").press("Enter").shows("2] |").press("C-l Up").showsOnly("2] set /配置一 很", "长很长的值|")
	p.press("Up").showsOnly("2] get /配置二|")
	p.press("Down Down C-r").types("置二").showsOnly("(search: 置二) get /配|置二")
	p.press("Enter").showsOnly("2] get /配置二", "乙", "3] |")
}

func TestTmuxKeys(t *testing.T) {
	p := openPane(t, "create /a")
	p.types("ls /a/b").press("Home").showsOnly("0] |ls /a/b")
	p.press("End C-Left M-b").showsOnly("0] ls /|a/b")
	p.press("C-Right M-f M-BSpace").types("12XY").showsOnly("0] ls /a/12XY|")
	p.press("C-w Escape").types("12XY").showsOnly("0] ls 12XY|")
}

func TestTmuxEventsAndResizing(t *testing.T) {
	p := openPane(t, "create /a")
	p.types("addWatch /a").press("Enter").shows("1] |")
	p.types("set /a 一二三四五六").press("Left Left Left").shows("1] set /a 一二三|四", "五六")
	succeed(t, p.addr, "set", "/a", "x")
	p.await([]string{"0] addWatch /a", "", "WATCHER::", "", "WatchedEvent"}, strings.HasPrefix).shows("1] set /a 一二三|四", "五六")
	p.press("End C-l").showsOnly("1] set /a 一二三四", "五六|")
	p.press("C-c").shows("1] |").types("get /a 一二三四五六").shows("五六|")
	p.tmux("resize-window", "-x", "70")
	servertest.Await(t, "the new size", func() bool {
		stty := exec.Command("sh", "-c", `stty size <"$0"`, strings.TrimSpace(p.tmux("display-message", "-p", "#{pane_tty}")))
		size, _ := stty.Output()
		return strings.HasSuffix(string(size), " 70\n")
	})
	p.press("BSpace").shows("五六^C", "1] get /a 一二三四五|")
}

func TestTmuxPaste(t *testing.T) {
	p := openPane(t, "create /a old")
	p.pastes("set /a '{\n\t\"键\": 1\n}'\n").showsOnly("0] set /a '{", `>       "键": 1`, "> }'", "> |").stores("/a", "old")
	p.press("Enter").shows("1] |").stores("/a", "{\n\t\"键\": 1\n}")

	tall := "top" + strings.Repeat("\n行", 30)
	p.pastes("set /a '"+tall+"'").shows("> 行", "> 行'|")
	p.press("Home").showsOnly("1] |set /a 'top" + strings.Repeat("\n> 行", 11))
	p.press("Enter").shows("> 行'", "2] |").stores("/a", tall)
	if all := p.tmux("capture-pane", "-p", "-S", "-"); strings.Count(all, "行") != 30 {
		t.Errorf("the terminal has kept\n%s", all)
	}
}

// The prompt keeps what a program has printed without a newline.
func TestTmuxAfterAProgram(t *testing.T) {
	p := openPane(t, "create /a")
	p.types("lock /a -- printf 好").press("Enter").shows("tf 好", "好", "1] |")
}

// A program turns the brackets off, and may leave the paste unread.
func TestTmuxPasteDuringAProgram(t *testing.T) {
	p := openPane(t, "create /a old")
	p.types("lock /l -- sh -c 'echo runs; read x'").press("Enter").shows("runs", "|")
	p.pastes("x\nset /a 1\nset /a 2\n").shows("1] set /a 1", "> set /a 2", "> |").stores("/a", "old")
	p.press("Enter").shows("3] |").stores("/a", "2")
}
