// SPDX-License-Identifier: Apache-2.0

package main

import (
	"crypto/sha256"
	"debug/elf"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

// unpack unpacks the archive of a target and returns its top directory.
func unpack(t *testing.T, target string) string {
	dir := t.TempDir()
	if strings.HasPrefix(target, "windows") {
		run(t, "unzip", "-q", built(t, target, "zip"), "-d", dir)
	} else {
		run(t, "tar", "-xf", built(t, target, "tar.gz"), "-C", dir)
	}
	return only(t, dir+"/*")
}

func TestArchives(t *testing.T) {
	for _, target := range targets {
		t.Run(target, func(t *testing.T) {
			dir := unpack(t, target)
			system, arch, _ := strings.Cut(target, "/")
			program, script := dir+"/bin/paddock", dir+"/bin/zkServer.sh"
			dataDir := "/tmp/zookeeper"
			if system == "windows" {
				dataDir = "C:/zookeeper/data"
				program, script = program+".exe", dir+"/bin/zkServer.cmd"
			}
			only(t, script)
			contains(t, read(t, dir+"/share/doc/paddock/html/index.html"), "paddock "+version(t), "Quick start")
			only(t, dir+"/share/doc/paddock/html/searchindex*.js")
			contains(t, read(t, dir+"/conf/zoo_sample.cfg"), "\ndataDir="+dataDir+"\n", "\ninitLimit=", "\nsyncLimit=")
			contains(t, run(t, "go", "version", "-m", program), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0")
			if system == "linux" || system == "freebsd" {
				f, err := elf.Open(program)
				must(t, err)
				defer f.Close()
				if slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
					t.Error("the binary needs a dynamic linker")
				}
			}
			checkUnusedMethodsAreDropped(t, read(t, program))
			checkParts(t, program, read(t, built(t, target, "cdx.json")), read(t, dir+"/share/doc/paddock/copyright"))
		})
	}
}

// checkUnusedMethodsAreDropped searches the function names, which a stripped binary keeps for stack traces.
func checkUnusedMethodsAreDropped(t *testing.T, binary string) {
	const client = "service/s3.(*Client)."
	if !strings.Contains(binary, client+"PutObject") {
		t.Error("a method that is in use was not found, so this check needs an update")
	}
	for _, unused := range []string{"text/template.(*state).evalField", client + "PutBucketWebsite"} {
		if strings.Contains(binary, unused) {
			t.Errorf("%s is linked: looking up methods by name, as templates do, makes the linker keep all of them", unused)
		}
	}
}

// checkParts checks that the SBOM and the licences cover each module in the program.
func checkParts(t *testing.T, program, sbom, licences string) {
	var bom cdx.BOM
	must(t, json.Unmarshal([]byte(sbom), &bom))
	contains(t, sbom, fmt.Sprintf("%x", sha256.Sum256([]byte(read(t, program)))), "pkg:golang/stdlib@1.")
	modules, linked := (*bom.Components)[1:], run(t, "go", "version", "-m", program)
	if want := strings.Count(linked, "\tdep\t"); len(modules) != want {
		t.Errorf("the SBOM has %d modules, want %d", len(modules), want)
	}
	for _, m := range modules {
		contains(t, linked, "\t"+m.Name+"\t"+m.Version)
		contains(t, licences, "==== "+m.Name+":")
	}
	ids := map[string]string{}
	for _, m := range *bom.Components {
		ids[m.Name] = (*m.Licenses)[0].License.ID
	}
	for module, want := range map[string]string{
		"stdlib": "BSD-3-Clause", "github.com/spf13/cobra": "Apache-2.0", "github.com/hashicorp/go-uuid": "MPL-2.0",
	} {
		if ids[module] != want {
			t.Errorf("the SBOM gives %s the licence %q, want %s", module, ids[module], want)
		}
	}
	own := "==== " + strings.TrimSpace(run(t, "go", "list", "-C", repository, "-m"))
	contains(t, licences, own+": LICENSE", own+": NOTICE", "The Go Authors")
	contains(t, licences, "client_golang: internal/github.com/golang/gddo/LICENSE")
}

// installWheel returns a new environment of Python. pip must find the wheel of this machine among all files of the release.
func installWheel(t *testing.T) (venv string) {
	venv = t.TempDir()
	run(t, "python3", "-m", "venv", venv)
	run(t, venv+"/bin/pip", "install", "--disable-pip-version-check", "--no-index", "--find-links", dist, "paddock-server=="+version(t))
	return venv
}

func TestWheel(t *testing.T) {
	venv := installWheel(t)
	contains(t, run(t, "sh", "-c", `true | "$0" server --temporary`, venv+"/bin/paddock"), " http://127.0.0.1:")
	run(t, venv+"/bin/pip", "uninstall", "--yes", "paddock-server")
	if _, err := os.Stat(venv + "/bin/paddock"); err == nil {
		t.Error("pip uninstall has left the program")
	}
}

func TestChecksums(t *testing.T) {
	checked := run(t, "env", "-C", dist, "LC_ALL=C", "sha256sum", "--strict", "-c", "SHA256SUMS")
	entries, err := os.ReadDir(dist)
	must(t, err)
	for _, e := range entries {
		if e.Name() != "SHA256SUMS" {
			contains(t, checked, e.Name()+": OK")
		}
	}
}

func TestBuildIsReproducible(t *testing.T) {
	again := t.TempDir()
	must(t, build(again, debianMirror, []string{native}, unchecked))
	contains(t, read(t, dist+"/SHA256SUMS"), strings.Split(read(t, again+"/SHA256SUMS"), "\n")...)
}

func TestSiteIsOptionalUnlessRequired(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	if mdbook, err := (checks{}).findGenerator(); mdbook != "" || err != nil {
		t.Errorf("without mdBook: got %q, %v", mdbook, err)
	}
	_, err := checks{requireSite: true}.findGenerator()
	contains(t, fmt.Sprint(err), "cargo install")
}

func TestManPages(t *testing.T) {
	dir := unpack(t, native) + "/share/man"
	contains(t, run(t, "man", "-M", dir, "paddock"), "COMMANDS", "paddock-server(1)", "paddock-cli(1)")
	contains(t, run(t, "man", "-M", dir, "paddock-server"), "SYNOPSIS", "OPTIONS", "--data-dir directory", "EXAMPLES")
	contains(t, run(t, "man", "-M", dir, "paddock-cli"), "-timeout TIME", "setAcl")
	only(t, dir+"/man1/paddock-completion-bash.1.gz")
	pages, _ := filepath.Glob(dir + "/man1/*")
	for _, page := range pages {
		if warnings := run(t, "sh", "-c", `zcat "$0" | groff -K utf8 -man -Tutf8 -ww -z`, page); warnings != "" {
			t.Errorf("%s: %s", page, warnings)
		}
	}
}

func TestInstallFromArchive(t *testing.T) {
	r := freshDebian(t)
	r.shell(t, "install -d -o 4321 /home/reader")
	run(t, "cp", built(t, native, "tar.gz"), r.dir+"/home/reader/paddock_"+version(t)+"_linux_amd64.tar.gz")
	r.uid, r.gid = 4321, 4321
	out := r.shell(t, "export HOME=/home/reader; cd\n"+printed(t, "(?s)(tar -xzf .*?)```")+`
		paddock cli create /orders kept-value
		sed -i /^clientPortAddress/d conf/zoo.cfg
		zkServer.sh restart
		zkServer.sh stop
		mv ~/paddock-data ~/moved
		sed -i s/paddock-data/moved/ conf/zoo.cfg
		zkServer.sh start
		paddock cli get /orders
		zkServer.sh stop
		cat logs/*`)
	contains(t, out, "Mode: standalone", "kept-value")
	only(t, r.dir+"/home/reader/moved/version-2/log.1")
	if strings.Contains(out, "level=WARN") {
		t.Errorf("the sample causes a warning:\n%s", out)
	}
}
