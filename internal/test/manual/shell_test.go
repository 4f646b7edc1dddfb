// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
)

// commandTime bounds one command. It allows for a build on a busy machine.
const commandTime = 5 * time.Minute

// A shell is the bash session of one page, in a scratch directory.
type shell struct {
	t               *testing.T
	dir             string
	clone           string            // the repository
	ports           map[string]string // the free port for each printed one
	printedPorts    bool              // the shell has a network to itself, so no port is replaced
	printedCommands bool              // no command is adapted either
	profile         string            // runs before each command, and gives it a server through the environment
	env             []string
	terminals       map[string]*terminal // by the letter before the prompt
	outputs         string               // a directory with a file for each command
	commands        int
	status          int // of the last command
	stdin           io.Writer
	stdout          *os.File
	statuses        *bufio.Reader // of stdout
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newShell starts a shell that finds paddock in bin. The end of the test ends the
// shell and all that it has started.
func newShell(t *testing.T, bin string) *shell {
	clone, err := filepath.Abs(root)
	must(t, err)
	s := &shell{t: t, dir: t.TempDir(), outputs: t.TempDir(), clone: clone, ports: map[string]string{}, terminals: map[string]*terminal{}}
	cmd := exec.Command("bash")
	cmd.Dir = s.dir
	s.env = slices.Clip(append(slices.DeleteFunc(cmd.Environ(), serverSetting.MatchString),
		"PATH="+bin+":"+os.Getenv("PATH"), "XDG_DATA_HOME="+s.dir+"/.local/share", "LC_ALL=C", "GOWORK=off",
		s.withFreePorts("JVMFLAGS=-Dzookeeper.admin.serverPort=8080")))
	cmd.Env = s.env
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	s.stdin, err = cmd.StdinPipe()
	must(t, err)
	r, w, err := os.Pipe()
	must(t, err)
	defer w.Close()
	cmd.Stdout, cmd.ExtraFiles = w, []*os.File{w}
	s.stdout, s.statuses = r, bufio.NewReader(r)
	must(t, cmd.Start())
	t.Cleanup(func() {
		syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		cmd.Wait()
		// Every child has inherited the pipe. At its end none writes to s.dir any more.
		r.SetReadDeadline(time.Now().Add(commandTime))
		io.Copy(io.Discard, r)
		r.Close()
	})
	// The first trap catches a failure in the middle of a list, a loop or a function.
	// The second ends the shell's process group if the test itself is killed.
	fmt.Fprintln(s.stdin, `set -E; trap 'failed=$?' ERR; trap 'kill -9 -$$' EXIT`)
	return s
}

var (
	serverSetting = regexp.MustCompile(`^(\w*(JVMFLAGS|JAVA_)|ZOO_|BASH_ENV=)|` + testutil.ConnectionVariable.String())
	printedPort   = regexp.MustCompile(`\b(218\d|2[1-3]99\d|808\d|[23]888|7000|9142|9998)\b`)
	printedHost   = regexp.MustCompile(`zk(\d|\{[\d,.]+\})\.example\.com`)
	defaultServer = regexp.MustCompile(`paddock server( &| --|$)`)
	// noise is what depends on the machine: bash's notice of a killed job, which comes
	// with any later command, and the warning of a busy disk.
	noise = regexp.MustCompile(`(?m)^((?:bash|main): line \d+: +\d+ Killed|.* msg="syncing the transaction log is slow).*\n`)
	// usedVariables follows an error. The pages omit it, because they also apply without variables.
	usedVariables = regexp.MustCompile(`(?m)^(paddock: a server is down\n)?(\(|paddock: )using PADDOCK_.*\n`)
)

// withFreePorts replaces the ports that the pages print, and gives each host an address on loopback.
func (s *shell) withFreePorts(text string) string {
	if s.printedPorts {
		return text
	}
	return printedPort.ReplaceAllStringFunc(printedHost.ReplaceAllString(text, "127.0.0.$1"), func(port string) string {
		if s.ports[port] == "" {
			s.ports[port] = strconv.Itoa(testport.Free(s.t))
		}
		return s.ports[port]
	})
}

// adapt makes a command fit the scratch directory. It names the clone where the
// page assumes one, and the default port, on which a real server may listen.
func (s *shell) adapt(command string) string {
	if s.printedCommands {
		return command
	}
	if s.profile != "" {
		return s.withFreePorts(command)
	}
	command = defaultServer.ReplaceAllString(command, "paddock server --port 2181$1")
	if localStatus.MatchString(command) {
		command += " 127.0.0.1:2181"
	}
	if strings.HasPrefix(command, "paddock admin ") && !strings.Contains(command, "--admin") {
		command += " --admin 127.0.0.1:8080"
	}
	command = strings.NewReplacer(
		"paddock cli -server", "paddock cli -server",
		"paddock cli", "paddock cli -server localhost:2181",
	).Replace(command)
	return strings.NewReplacer(
		"go build -o paddock ", fmt.Sprintf(`go build -C %q -o "$PWD"/paddock `, s.clone),
		"../paddock", strconv.Quote(s.clone),
	).Replace(s.withFreePorts(command))
}

// run runs a command and sets s.status.
func (s *shell) run(command string) {
	s.commands++
	fmt.Fprintln(s.stdin, s.profile)
	// The subshell gives the command the status of the one before, for `echo $?`.
	fmt.Fprintf(s.stdin, "failed=; (exit %d) && :; {\n%s\n} </dev/null >>%q 2>&1; echo ${failed:-$?}\n",
		s.status, s.adapt(command), s.outputFile())
	s.stdout.SetReadDeadline(time.Now().Add(commandTime))
	if _, err := fmt.Fscanln(s.statuses, &s.status); err != nil {
		s.t.Fatalf("$ %s\nhas no exit status: %v", command, err)
	}
}

func (s *shell) outputFile() string { return filepath.Join(s.outputs, strconv.Itoa(s.commands)) }

// output returns what the last command has printed so far.
func (s *shell) output() string {
	b, err := os.ReadFile(s.outputFile())
	must(s.t, err)
	b = usedVariables.ReplaceAll(b, nil)
	return noise.ReplaceAllString(loggedLink.ReplaceAllString(string(b), "$1$2$3"), "")
}

const linkInLog = `time=\S+ level=INFO msg="to view history in the console, [^"]*" link="(\S+)"`

// loggedLink is the console's link without a terminal. The pages show it as a terminal does, in one line.
// Docker copies the two outputs of a container separately, so either line can come first, even before a notice.
var loggedLink = regexp.MustCompile(`(?m)^(?:http://\S+\n(paddock: .*\n)?` + linkInLog + `|` + linkInLog + `\nhttp://\S+)$`)
