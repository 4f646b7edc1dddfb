// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"go/ast"
	"go/types"
	"path"
	"regexp"
	"strings"
	"testing"
)

// ownProcesses lists the paths that may start a child process without servertest.
var ownProcesses = map[string]string{
	"bench/":                                "a module that shares no code with the server",
	"compat/":                               "a module that sees the program as its users do",
	"internal/cli/zkserver/":                "starts the server in the background for its users",
	"release/":                              "a module that runs the installed program in other roots",
	"internal/test/manual/shell_test.go":    "a shell that runs the commands of the manual",
	"internal/sys/vfs/frozen_linux_test.go": "thaws a file system",
}

// Tests start servers through internal/test/servertest, on which zktest builds. Nothing else calls server.New,
// except the program, or leaves a child process running in the background.
func TestOnlyServertestStartsServers(t *testing.T) {
	for _, s := range sources(t) {
		file := path.Join(s.pkg, s.name)
		if strings.HasPrefix(file, "internal/test/servertest/") || s.pkg == "cmd/paddock" && !s.test {
			continue
		}
		exempt := false
		for prefix := range ownProcesses {
			exempt = exempt || strings.HasPrefix(file, prefix)
		}
		commands := commandVariables(s.ast)
		ast.Inspect(s.ast, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			name := types.ExprString(call.Fun)
			receiver, starts := strings.CutSuffix(name, ".Start")
			inProcess := name == "server.New" || name == "New" && s.pkg == "internal/server"
			child := name == "os.StartProcess" || starts && (commands[receiver] || makesCommand.MatchString(receiver))
			if inProcess || child && !exempt {
				t.Errorf("%s calls %s: use zktest or internal/test/servertest", s.fset.Position(n.Pos()), name)
			}
			return true
		})
	}
}

// Tests of clients see a server as users do. Benchmarks need the server's own sockets.
func TestClientsUseZktest(t *testing.T) {
	client := regexp.MustCompile(`^(zk|proto|internal/(cli/shell|ops/subtree|test/manual))(/|$)`)
	start := regexp.MustCompile(`servertest\.(Start|New|Open)\w*`)
	for _, s := range sources(t) {
		if call := start.FindString(s.text); call != "" && client.MatchString(s.pkg) && !strings.HasSuffix(s.name, "bench_test.go") {
			t.Errorf("%s/%s calls %s: use zktest", s.pkg, s.name, call)
		}
	}
}

// config.Load alone refuses a zoo.cfg with a java.env beside it, which many installations have.
func TestProgramReadsJavaEnv(t *testing.T) {
	for _, s := range shipped(sources(t)) {
		if s.pkg != "internal/config/shellenv" && s.pkg != "internal/test/servertest" && strings.Contains(s.text, "config.Load(") {
			t.Errorf("%s/%s calls config.Load: use shellenv.LoadConfig", s.pkg, s.name)
		}
	}
}

// makesCommand matches the calls that return an *exec.Cmd.
var makesCommand = regexp.MustCompile(`^(\w+\.Command(Context)?|paddock|afterShell)\(`)

// commandVariables returns the variables and fields to which f assigns an *exec.Cmd.
func commandVariables(f *ast.File) map[string]bool {
	found := map[string]bool{}
	ast.Inspect(f, func(n ast.Node) bool {
		if a, ok := n.(*ast.AssignStmt); ok {
			for i, value := range a.Rhs {
				if makesCommand.MatchString(types.ExprString(value)) {
					found[types.ExprString(a.Lhs[i])] = true
				}
			}
		}
		return true
	})
	return found
}
