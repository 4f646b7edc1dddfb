// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"bytes"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// superUser is a setting for the user "super" with the password "secret".
var superUser = func() string {
	sum := sha1.Sum([]byte("super:secret"))
	return "DigestAuthenticationProvider.superDigest=super:" + base64.StdEncoding.EncodeToString(sum[:])
}()

// api compiles a release's programs against the checkout, and runs its user program.
func (k *kit) api(release string) {
	name := "api " + release
	dir := k.tempDir("api")
	if err := k.module(filepath.Join(k.dir, "api", release), dir); err != nil {
		k.check(name, err.Error())
		return
	}
	has := func(folder string) bool {
		_, err := os.Stat(filepath.Join(dir, folder))
		return err == nil
	}
	if has("surface") {
		k.surface(name, dir)
	}
	if !has("user") {
		return
	}
	program := filepath.Join(dir, "program")
	if output, err := goBuild(dir, "-o", program, "./user"); err != nil {
		k.check(name+" user program", "it does not compile: "+output)
		return
	}
	defer killAll()
	args, err := k.fixtures(dir)
	if err != nil {
		k.check(name+" user program", err.Error())
		return
	}
	cmd := exec.Command(program, args...)
	var output, failed bytes.Buffer
	cmd.Env, cmd.Stdout, cmd.Stderr = k.environ(), &output, &failed
	if err := start(cmd); err != nil {
		k.check(name+" user program", err.Error())
		return
	}
	late := time.AfterFunc(scriptTime, func() { cmd.Process.Kill() })
	err = wait(cmd)
	late.Stop()
	for line := range strings.Lines(output.String()) {
		result, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		why := ""
		if result != "ok" {
			rest, why, _ = strings.Cut(rest, ": ")
		}
		k.check(name+" user: "+rest, why)
	}
	k.check(name+" user program exits cleanly", errText(err)+failed.String())
}

// module copies a release's module and points it at the checkout.
func (k *kit) module(from, to string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return err
	}
	sums, err := os.ReadFile(filepath.Join(k.checkout, "go.sum"))
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(to, "go.sum"), sums, 0o644); err != nil {
		return err
	}
	cmd := exec.Command("go", "mod", "edit", "-replace=paddock="+k.checkout)
	cmd.Dir = to
	if output, err := run(cmd); err != nil {
		return errors.New(output)
	}
	return nil
}

func goBuild(dir string, args ...string) (output string, err error) {
	cmd := exec.Command("go", append([]string{"build", "-mod=mod"}, args...)...)
	cmd.Dir = dir
	return run(cmd)
}

var compileError = regexp.MustCompile(`^(?:\./)?surface/surface\.go:(\d+):\d+: (.*)$`)

// surface runs one check for each exported identifier: the lines below the comment that names it must compile.
func (k *kit) surface(name, dir string) {
	output, err := goBuild(dir, "-gcflags=-e", "./surface")
	wrong := map[int]string{}
	for line := range strings.Lines(output) {
		if m := compileError.FindStringSubmatch(strings.TrimSpace(line)); m != nil {
			n, _ := strconv.Atoi(m[1])
			wrong[n] = m[2]
		}
	}
	if err != nil && len(wrong) == 0 {
		k.check(name+" surface", output)
		return
	}
	file, err := os.Open(filepath.Join(dir, "surface", "surface.go"))
	if err != nil {
		k.check(name+" surface", err.Error())
		return
	}
	defer file.Close()
	what, problem := "", ""
	lines := bufio.NewScanner(file)
	for n := 1; lines.Scan(); n++ {
		if next, ok := strings.CutPrefix(lines.Text(), "// check: "); ok {
			if what != "" {
				k.check(name+" "+what, problem)
			}
			what, problem = next, ""
		}
		if w, ok := wrong[n]; ok && problem == "" {
			problem = strings.Replace(w, "duplicate key false in map literal", "it has another value", 1)
		}
	}
	k.check(name+" "+what, problem)
}

// fixtures starts the servers that the user program asks for, and returns their addresses as its flags.
func (k *kit) fixtures(dir string) ([]string, error) {
	var starting []*server
	launch := func(port int, settings ...string) error {
		n := fmt.Sprint(port)
		if err := os.MkdirAll(filepath.Join(dir, n), 0o755); err != nil {
			return err
		}
		text := strings.Join(append(settings, "dataDir="+n, "clientPortAddress=127.0.0.1", "clientPort="+n, superUser, ""), "\n")
		if err := os.WriteFile(filepath.Join(dir, n+".cfg"), []byte(text), 0o644); err != nil {
			return err
		}
		s, err := k.launch(dir, "127.0.0.1:"+n, nil, n+".cfg")
		starting = append(starting, s)
		return err
	}
	member := func(port, id int, settings ...string) error {
		data := filepath.Join(dir, fmt.Sprint(port))
		if err := os.MkdirAll(data, 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(data, "myid"), []byte(strconv.Itoa(id)), 0o644); err != nil {
			return err
		}
		return launch(port, append(settings, "tickTime=500", "initLimit=20", "syncLimit=10")...)
	}
	three := []string{"reconfigEnabled=true", "server.1=127.0.0.1:31405:31408;127.0.0.1:31402",
		"server.2=127.0.0.1:31406:31409;127.0.0.1:31403", "server.3=127.0.0.1:31407:31410;127.0.0.1:31404"}
	for _, err := range []error{
		launch(31400, "tickTime=200", "maxSessionTimeout=20000", "extendedTypesEnabled=true", "enforceQuota=true", "znode.container.checkIntervalMs=100"),
		launch(31401),
		member(31402, 1, three...), member(31403, 2, three...), member(31404, 3, three...),
		member(31411, 1, "readonlymode.enabled=true", "server.1=127.0.0.1:31412:31413", "server.2=127.0.0.1:31414:31415"),
	} {
		if err != nil {
			return nil, err
		}
	}
	for _, s := range starting {
		if err := s.ready(); err != nil {
			return nil, err
		}
	}
	return []string{"-full=127.0.0.1:31400", "-plain=127.0.0.1:31401", "-ensemble=127.0.0.1:31402,127.0.0.1:31403,127.0.0.1:31404", "-alone=127.0.0.1:31411"}, nil
}
