// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"
)

type composeFile struct {
	Services map[string]struct {
		Image       string
		Environment map[string]string
		Volumes     []string
	}
}

// up creates and starts the containers zoo1 to zoo3, as Docker does. Their volumes are in a directory.
func (f *composeFile) up(t *testing.T, volumes string) (all []*pod) {
	hosts := localhost
	for n := 1; n <= len(f.Services); n++ {
		hosts += fmt.Sprintf("%s zoo%d\n", podAddress(n), n)
	}
	for n := 1; n <= len(f.Services); n++ {
		service, c := f.Services[fmt.Sprint("zoo", n)], &pod{address: podAddress(n)}
		contains(t, service.Image, "paddock:"+version(t))
		c.root, c.args = unpackImage(t)
		for name, value := range service.Environment {
			c.env = append(c.env, name+"="+value)
		}
		c.env = append(c.env, "ZOO_CFG_EXTRA=log.toFile=true")
		write(t, c.dir+"/etc/hosts", hosts)
		for _, volume := range append(service.Volumes, "/proc:/proc") {
			from, to, _ := strings.Cut(volume, ":")
			if from != "/proc" {
				from = volumes + "/" + from
			}
			run(t, "sh", "-ec", `mkdir -p "$1"; [ -d "$0" ] || cp -a "$1" "$0"; mount --bind "$0" "$1"`, from, c.dir+to)
			t.Cleanup(func() { run(t, "umount", "--lazy", c.dir+to) })
		}
		c.start(t)
		all = append(all, c)
	}
	return all
}

func TestComposeFoundsOnce(t *testing.T) {
	var file composeFile
	must(t, yaml.Unmarshal([]byte(read(t, repository+"/deploy/compose/compose.yaml")), &file))
	addBridge(t)
	awaitText := func(file, text string) {
		t.Helper()
		for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
			if data, _ := os.ReadFile(file); strings.Contains(string(data), text) {
				return
			} else if time.Now().After(deadline) {
				t.Fatalf("%s lacks %q:\n%s", file, text, data)
			}
		}
	}
	first, second := t.TempDir(), t.TempDir()
	all := file.up(t, first)
	for _, c := range all {
		awaitStatus(t, "http://"+c.address+":8080/readyz", http.StatusOK)
	}
	awaitText(first+"/record/founded", "has served")
	for _, c := range all {
		c.stop()
	}

	// The containers are new, and the volumes for data are empty.
	run(t, "cp", "-a", first+"/record", second)
	for _, c := range file.up(t, second) {
		awaitText(c.dir+"/logs/zookeeper.log", "this is not the first installation")
		awaitStatus(t, "http://"+c.address+":8080/readyz", http.StatusServiceUnavailable)
	}
}
