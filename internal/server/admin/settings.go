// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"os/user"
	"runtime"
	"slices"
	"strings"
)

// pairs are lines of key=value, below a title if there is one.
type pairs struct {
	Title string
	Lines []pair
}

type pair = Field

func (p pairs) fields() Object { return p.Lines }

func (p pairs) appendText(b []byte) []byte {
	if p.Title != "" {
		b = append(b, p.Title+":\n"...)
	}
	for _, l := range p.Lines {
		b = fmt.Appendf(b, "%s=%v\n", l.Key, l.Value)
	}
	return b
}

// settings is the answer to conf.
type settings struct{ pairs }

// settingNames are the admin server's names for the lines of conf that it shows.
var settingNames = [][2]string{
	{"client_port", "clientPort"}, {"data_dir", "dataDir"}, {"data_log_dir", "dataLogDir"}, {"tick_time", "tickTime"},
	{"max_client_cnxns", "maxClientCnxns"}, {"min_session_timeout", "minSessionTimeout"},
	{"max_session_timeout", "maxSessionTimeout"}, {"server_id", "serverId"},
	{"client_port_listen_backlog", "clientPortListenBacklog"},
}

func (s settings) fields() (o Object) {
	for _, names := range settingNames {
		i := slices.IndexFunc(s.Lines, func(l pair) bool { return l.Key == names[1] })
		o = append(o, Field{names[0], s.Lines[i].Value})
	}
	return o
}

func (a *Admin) settings() answer {
	c := a.src.InForce()
	port := c.ClientPort
	if addr, ok := a.src.ClientAddr().(*net.TCPAddr); ok {
		port = addr.Port
	}
	if port == 0 && a.src.TLS().Addr != nil {
		port = -1 // the TLS port is the only one
	}
	sizes := a.dirSizes()
	lines := []pair{
		{"clientPort", port},
		{"secureClientPort", a.src.TLS().port()},
		{"dataDir", a.dataFiles},
		{"dataDirSize", sizes.Data},
		{"dataLogDir", a.logFiles},
		{"dataLogSize", sizes.Log},
		{"tickTime", c.TickTime.Milliseconds()},
		{"maxClientCnxns", c.MaxClientCnxns},
		{"minSessionTimeout", c.MinSessionTimeout.Milliseconds()},
		{"maxSessionTimeout", c.MaxSessionTimeout.Milliseconds()},
		{"clientPortListenBacklog", c.ListenBacklog},
		{"serverId", a.serverID()},
	}
	if len(c.ACLSubtrees) > 0 {
		lines = append(lines, pair{"acl.subtrees", strings.Join(c.ACLSubtrees, ",")})
	}
	if a.src.Ensemble == nil {
		return settings{pairs{Lines: lines}}
	}
	return ensembleSettings{settings{pairs{Lines: append(lines, a.ensembleSettings()...)}}, a.membership()}
}

func (a *Admin) initialConfiguration(url.Values) (Object, error) {
	return Object{{"initial_configuration", a.src.Config.Text}}, nil
}

// properties returns the settings that are system properties in Apache's server, and the part
// of the environment that a JVM keeps there.
func (a *Admin) properties(url.Values) (o Object, _ error) {
	all := a.src.Config.MaskedProperties()
	for _, f := range a.environment().fields() {
		if f.Key != "zookeeper.version" && f.Key != "host.name" && !strings.HasPrefix(f.Key, "os.memory.") {
			all[f.Key] = cmp.Or(all[f.Key], f.Value.(string))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		o = append(o, Field{key, all[key]})
	}
	return o, nil
}

// environment returns the answer to envi: Apache's keys, with their nearest Go equivalents.
func (a *Admin) environment() answer {
	const none = "<NA>"
	host, _ := os.Hostname()
	exe, _ := os.Executable()
	kernel, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	name, home := none, none
	if u, err := user.Current(); err == nil {
		name, home = u.Username, u.HomeDir
	}
	mem := memory()
	return pairs{"Environment", []pair{
		{"zookeeper.version", a.version},
		{"host.name", cmp.Or(host, none)},
		{"java.version", runtime.Version()},
		{"java.vendor", none},
		{"java.home", none},
		{"java.class.path", cmp.Or(exe, none)},
		{"java.library.path", none},
		{"java.io.tmpdir", os.TempDir()},
		{"java.compiler", runtime.Compiler},
		{"os.name", cmp.Or(javaOSNames[runtime.GOOS], runtime.GOOS)},
		{"os.arch", runtime.GOARCH},
		{"os.version", cmp.Or(strings.TrimSpace(string(kernel)), none)},
		{"user.name", name},
		{"user.home", home},
		{"user.dir", cmp.Or(a.workDir, none)},
		{"os.memory.free", megabytes(mem.free)},
		{"os.memory.max", megabytes(mem.max)},
		{"os.memory.total", megabytes(mem.total)},
	}}
}

func megabytes(n uint64) string { return fmt.Sprintf("%dMB", n>>20) }
