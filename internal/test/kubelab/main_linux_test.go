// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/certtest"
	"paddock/internal/test/testutil"
)

const (
	work       = "/run/lab"   // in memory, and only in the lab's mount namespace
	node       = "198.18.0.1" // the address of the bridge, in a range for tests
	apiURL     = "https://127.0.0.1:6443"
	apiService = "198.51.100.1"  // the first address of the Services
	patience   = 4 * time.Minute // for one rollout on a busy machine
)

// programs is the directory that .ci/chart has filled.
var programs = os.Getenv("PADDOCK_LAB")

// TestMain runs the tests again in new namespaces.
func TestMain(m *testing.M) {
	testutil.UnsetConnectionVariables()
	const inside = "PADDOCK_LAB_INSIDE"
	wanted := programs != "" || nodeFiles != ""
	if !wanted || os.Getenv(inside) != "" {
		m.Run()
		return
	}
	args := []string{"--net", "--pid", "--uts", "--ipc", "--mount-proc", "--kill-child"}
	if nodeFiles != "" {
		args = append(args, "tini", "--") // containerd's shims need a first process that reaps them
	}
	cmd := exec.Command("unshare", append(args, os.Args...)...)
	cmd.Env = append(os.Environ(), inside+"=1")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); err != nil {
		log.Fatal(err)
	}
}

// lab is the cluster that all tests share.
var lab struct {
	once    sync.Once
	token   string
	client  *http.Client
	started bool
	kubelet
}

// useLab starts the cluster if need be, and lets the test run in parallel.
func useLab(t *testing.T) {
	if programs == "" {
		t.Skip("run .ci/chart")
	}
	startOnce(t, func() {
		startAPIServer(t, "--endpoint-reconciler-type=none")
		startControllers(t, "statefulset,deployment,replicaset,job,disruption,garbagecollector,serviceaccount,pvc-protection,root-ca-cert-publisher")
		must(t, lab.kubelet.start())
	})
	t.Parallel()
}

// startOnce lets the first test start the cluster, and fails every test if that start has failed.
func startOnce(t *testing.T, start func()) {
	lab.once.Do(func() {
		defer func() {
			if !lab.started {
				logFiles(t, work+"/daemons/*", 20)
			}
		}()
		start()
		lab.started = true
	})
	if !lab.started {
		t.Fatal("the lab has not started")
	}
}

// daemon starts a program that ends with the namespaces.
func daemon(t *testing.T, line string) {
	name, _, _ := strings.Cut(line, " ")
	cmd := exec.Command("sh", "-c", "exec >daemons/"+name+" 2>&1; exec "+line)
	cmd.Dir = work
	must(t, cmd.Start())
}

// startAPIServer also makes the lab's directory, its bridge and its credentials.
func startAPIServer(t *testing.T, flags string) {
	must(t, shell(`mount -t tmpfs -o mode=755 tmpfs /run; mkdir $1 $1/daemons; ip link set lo up
		ip link add name pods up address 02:00:00:00:00:01 type bridge; ip address add $2/16 dev pods`, work, node))
	ca := certtest.NewCA(t)
	cert := ca.Issue("lab", certtest.Hosts("localhost", "127.0.0.1", node, apiService))
	key, chain := cert.Pair()
	must(t, shell(`cp "$2" $1/tls.key; cp "$3" $1/tls.crt; cp "$4" $1/ca.crt`, work, key, chain, ca.TrustStore(certtest.PEM)))
	lab.token = rand.Text()
	must(t, os.WriteFile(work+"/tokens", []byte(lab.token+",admin,1,system:masters\n"), 0o600))
	must(t, os.WriteFile(work+"/kubeconfig", fmt.Appendf(nil, `---
{apiVersion: v1, kind: Config, current-context: lab,
 users: [{name: lab, user: {token: %q}}], contexts: [{name: lab, context: {cluster: lab, user: lab}}],
 clusters: [{name: lab, cluster: {server: %q, certificate-authority: ca.crt}}]}`, lab.token, apiURL), 0o600))
	for name, value := range map[string]string{"KUBECONFIG": work + "/kubeconfig", "KUBECACHEDIR": work + "/cache", "GOGC": "400",
		"HELM_CACHE_HOME": work + "/helm", "HELM_CONFIG_HOME": work + "/helm", "HELM_DATA_HOME": work + "/helm"} {
		os.Setenv(name, value)
	}

	lab.client = &http.Client{Transport: &http.Transport{TLSClientConfig: ca.Client(nil), ForceAttemptHTTP2: true}}
	daemon(t, "etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379")
	daemon(t, "kube-apiserver "+flags+" --etcd-servers=http://127.0.0.1:2379 --bind-address=0.0.0.0 --advertise-address="+node+
		" --tls-cert-file=tls.crt --tls-private-key-file=tls.key --token-auth-file=tokens"+
		" --watch-cache=false --enable-priority-and-fairness=false"+ // the cache needs a newer etcd than conda-forge has
		" --authorization-mode=RBAC --service-cluster-ip-range=198.51.100.0/24 --service-account-issuer=lab"+
		" --service-account-key-file=tls.crt --service-account-signing-key-file=tls.key")
	await(t, "the API server", func() error { return api("GET", "/readyz", nil, nil) })
}

func startControllers(t *testing.T, names string) {
	daemon(t, "kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false --root-ca-file=ca.crt"+
		" --flex-volume-plugin-dir=plugins '--controllers="+names+"'")
	await(t, "the controllers", func() error { return api("GET", "/api/v1/namespaces/default/serviceaccounts/default", nil, nil) })
}

// request sends a request to the API server, and returns the body of a success.
func request(method, path string, body any) (io.ReadCloser, error) {
	var data []byte
	if body != nil {
		data, _ = json.Marshal(body) // maps and strings cannot fail
	}
	req, err := http.NewRequest(method, apiURL+path, bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + lab.token}, "Content-Type": {"application/json"}}
	if method == "PATCH" {
		req.Header.Set("Content-Type", "application/strategic-merge-patch+json")
	}
	res, err := lab.client.Do(req)
	if err != nil {
		return nil, err
	}
	if res.StatusCode >= 300 {
		defer res.Body.Close()
		text, _ := io.ReadAll(res.Body)
		return nil, fmt.Errorf("%s %s: %w: %s", method, path, status(res.StatusCode), text)
	}
	return res.Body, nil
}

type status int

func (s status) Error() string { return http.StatusText(int(s)) }

// api is request with an answer in JSON, which may be nil.
func api(method, path string, body, answer any) error {
	r, err := request(method, path, body)
	if err != nil {
		return err
	}
	defer r.Close()
	if answer == nil {
		return nil
	}
	return json.NewDecoder(r).Decode(answer)
}

// watch calls changed for each object at the path, now and whenever it changes.
func watch[T any](path string, changed func(object *T, gone bool)) {
	until(context.Background(), func() bool {
		r, err := request("GET", path+"?watch=1&resourceVersion=0&timeoutSeconds=7200", nil)
		for events := json.NewDecoder(r); err == nil; {
			var e struct {
				Type   string
				Object T
			}
			if err = events.Decode(&e); err == nil && e.Type != "ERROR" {
				changed(&e.Object, e.Type == "DELETED")
			}
		}
		log.Printf("the watch of %s begins again: %v", path, err)
		return false
	})
}

// command runs a program, and returns its output. An error has the output too.
func command(args ...string) (string, error) {
	out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%q: %w\n%s", args, err, out)
	}
	return string(out), err
}

func shell(script string, args ...string) error {
	_, err := command(append([]string{"sh", "-ec", script, "sh"}, args...)...)
	return err
}

func tail(file string, lines int) string {
	out, _ := command("tail", "-n", fmt.Sprint(lines), file)
	return out
}

// logFiles logs the end of each file that matches.
func logFiles(t *testing.T, pattern string, lines int) {
	files, _ := filepath.Glob(pattern)
	for _, file := range files {
		t.Logf("%s:\n%s", file, tail(file, lines))
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// await is like testutil.Await, for conditions that take long and cost a request. It reports the last error.
func await(t *testing.T, what string, try func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var err error
	if !until(ctx, func() bool { err = try(); return err == nil }) {
		t.Fatalf("waited %v for %s: %v", patience, what, err)
	}
}

// until reports whether done held before ctx ended. It is the lab's one way to wait and to repeat.
func until(ctx context.Context, done func() bool) bool {
	for ctx.Err() == nil {
		if done() {
			return true
		}
		select {
		case <-ctx.Done():
		case <-time.After(400 * time.Millisecond):
		}
	}
	return false
}

// unless returns an error unless ok is true.
func unless(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}
