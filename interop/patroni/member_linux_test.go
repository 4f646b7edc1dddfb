// SPDX-License-Identifier: Apache-2.0

package patroni

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/test/testport"
	"paddock/internal/test/testutil"
)

// The session timeout, ttl, is the shortest that Patroni allows. With synchronous_mode only a
// replica that has every acknowledged row is promoted.
const config = `
scope: shop
name: %[1]s
zookeeper: {hosts: "%[2]s"}
restapi: {listen: "127.0.0.1:%[3]d", connect_address: "127.0.0.1:%[3]d"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 20, loop_wait: 1, retry_timeout: 9, synchronous_mode: true}
  initdb: [no-sync, auth: trust]
postgresql:
  listen: "127.0.0.1:%[4]d"
  connect_address: "127.0.0.1:%[4]d"
  data_dir: "%[5]s/data"
  pgpass: "%[5]s/pgpass"
  parameters: {unix_socket_directories: "", shared_buffers: 8MB, fsync: "off"}
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator, password: secret}
`

// A member is one Patroni with its PostgreSQL.
type member struct {
	name    string
	dir     string
	port    int // of PostgreSQL
	patroni *exec.Cmd
}

func startMember(t *testing.T, name, servers string) *member {
	m := &member{name: name, dir: t.TempDir(), port: testport.Free(t)}
	file := filepath.Join(m.dir, "patroni.yml")
	text := fmt.Appendf(nil, config, name, servers, testport.Free(t), m.port, m.dir)
	must(t, os.WriteFile(file, text, 0o600))

	command := []string{os.Getenv("PATRONI"), file}
	if os.Geteuid() == 0 {
		// PostgreSQL refuses to run as root. A user namespace gives it another id, and root's files stay readable.
		command = append([]string{"unshare", "--map-user=65534", "--map-group=65534"}, command...)
	}
	log := new(testutil.Log)
	m.patroni = exec.Command(command[0], command[1:]...)
	m.patroni.Stdout = log
	m.patroni.Stderr = log
	must(t, m.patroni.Start())
	t.Cleanup(func() {
		m.crash()
		if t.Failed() {
			t.Logf("the log of %s:\n%s", name, log)
		}
	})
	return m
}

// crash ends Patroni and PostgreSQL as the loss of their host would: the session is not closed.
func (m *member) crash() {
	m.patroni.Process.Kill()
	// PostgreSQL runs in a session of its own, and outlives Patroni.
	text, _ := os.ReadFile(filepath.Join(m.dir, "data", "postmaster.pid"))
	firstLine, _, _ := strings.Cut(string(text), "\n")
	pid, err := strconv.Atoi(firstLine)
	if err == nil && pid > 0 {
		syscall.Kill(pid, syscall.SIGQUIT)
	}
	m.patroni.Wait()
}

// query returns the rows of an SQL statement as text.
func (m *member) query(sql string) (string, error) {
	target := fmt.Sprintf("host=127.0.0.1 port=%d user=postgres", m.port)
	out, err := exec.Command("psql", "--no-psqlrc", "--no-align", "--tuples-only", "--command", sql, target).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %s: %w: %s", m.name, sql, err, out)
	}
	return strings.TrimSpace(string(out)), nil
}

// answers reports whether the statement succeeds and gives these rows.
func (m *member) answers(sql, rows string) bool {
	got, err := m.query(sql)
	return err == nil && got == rows
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
