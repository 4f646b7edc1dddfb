// SPDX-License-Identifier: Apache-2.0

package zktoolkit

import (
	"bytes"
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/data/storage"
	"paddock/proto"
)

var record = flag.String("record", "", "record testdata from Apache's tools on this class path, with commons-cli and jackson-core")

func TestMain(m *testing.M) {
	time.Local = time.UTC
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// inputs returns files of Apache's server, and variations of them.
func inputs(t *testing.T) map[string][]byte {
	files := map[string][]byte{}
	for name, dir := range map[string]string{
		"log.1": "legacy-nodigest", "snapshot.7": "legacy-nodigest", "log.100000001": "alltypes-ensemble",
		"snapshot.36": "snapshot-plain", "snapshot.36.gz": "snapshot-gz", "snapshot.36.snappy": "snapshot-snappy",
		"snapshot.d": "rolled-standalone", "snapshot.1f": "rolled-standalone",
	} {
		var err error
		files[name], err = os.ReadFile(filepath.Join("../../data/storage/testdata", dir, "data/version-2", name))
		must(t, err)
	}
	log := bytes.TrimRight(files["log.1"], "\x00")
	change := func(b []byte, at int, to ...byte) []byte { return slices.Concat(b[:at], to, b[at+len(to):]) }
	files["bad"] = change(log, 60, 0x55) // the first session's timeout
	files["hole"] = change(log, 16, make([]byte, 12)...)
	files["short"], files["partial"] = log[:len(log)-9], change(log, len(log)-1, 0)
	files["taken"], files["taken.fixed"] = log, log
	files["unsealed"] = change(files["snapshot.36"], 25, 0x55)
	var odd storage.Batch
	odd.Add(&proto.Txn{Zxid: 1, Session: -2, Cxid: -8, Time: 13e11, Type: proto.OpDelete, Body: &proto.DeleteTxn{Path: "/a,b}%é"}})
	odd.Add(&proto.Txn{Zxid: 2, Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/a,b", Data: []byte("\xe2\x82😀\xff\xfe\n")}})
	odd.Add(&proto.Txn{Zxid: 3, Type: proto.OpCloseSession})
	files["odd"] = slices.Concat(log[:16], odd.Buf)
	return files
}

type runner func(args []string, stdin string) (stdout, stderr string, status int)

func ours(args []string, stdin string) (string, string, int) {
	var stdout, stderr strings.Builder
	tool := Tools[slices.IndexFunc(Tools, func(t Tool) bool { return t.Name == args[0] })]
	status := tool.Run(args[1:], strings.NewReader(stdin), &stdout, &stderr)
	return stdout.String(), stderr.String(), status
}

func apaches(args []string, stdin string) (string, string, int) {
	class := map[string]string{
		"txnlog": "persistence.TxnLogToolkit", "snapshot": "SnapshotFormatter",
		"compare": "SnapshotComparer", "summary": "SnapshotRecursiveSummary",
	}[args[0]]
	cmd := exec.Command("java", append([]string{"-XX:TieredStopAtLevel=1", "-Dfile.encoding=UTF-8", "-Duser.timezone=UTC",
		"-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider", "-Dslf4j.internal.verbosity=ERROR",
		"-cp", *record, "org.apache.zookeeper.server." + class}, args[1:]...)...)
	var stdout, stderr strings.Builder
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &stdout, &stderr
	cmd.Run() // the status is recorded
	return stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()
}

var clock = regexp.MustCompile(`[0-9.]+ seconds|"timestamp":\d+`)

// transcript runs a command among the files. It returns the output, the status, and a hash of
// each file that is new or changed, without its padding.
func transcript(t *testing.T, files map[string][]byte, run runner, command, stdin string) string {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	t.Chdir(dir)
	for name, content := range files {
		must(t, os.WriteFile(name, content, 0o600))
	}
	stdout, stderr, status := run(strings.Fields(command), stdin)
	stderr = strings.ReplaceAll(stderr, dir+string(filepath.Separator), "DIR/")
	text := fmt.Sprintf("%s--stderr--\n%sstatus %d\n", clock.ReplaceAllString(stdout, "TIME"), stderr, status)
	entries, err := os.ReadDir(".")
	must(t, err)
	for _, e := range entries {
		content, err := os.ReadFile(e.Name())
		must(t, err)
		if old, ok := files[e.Name()]; !ok || !bytes.Equal(old, content) {
			text += fmt.Sprintf("%x %s\n", sha256.Sum256(bytes.TrimRight(content, "\x00")), e.Name())
		}
	}
	return text
}

// TestRecordings compares with the tools of Apache ZooKeeper 3.9.5 on Java 17.
func TestRecordings(t *testing.T) {
	files := inputs(t)
	testdata, err := filepath.Abs("testdata")
	must(t, err)
	for _, c := range []struct{ name, command, stdin string }{
		{"log-usage", "txnlog", ""},
		{"log-help", "txnlog -h", ""},
		{"log-all-types", "txnlog log.100000001", ""},
		{"log-odd-text", "txnlog -dump odd", ""},
		{"log-missing", "txnlog nothing", ""},
		{"log-magic", "txnlog snapshot.7", ""},
		{"log-checksum", "txnlog -d bad", ""},
		{"log-short", "txnlog -v short", ""},
		{"recover-forced", "txnlog -ryv bad", ""},
		{"recover-yes", "txnlog -r bad", "what\n\nYes\n"},
		{"recover-no", "txnlog bad --recover", "n\n"},
		{"recover-taken", "txnlog -r taken", ""},
		{"recover-partial", "txnlog -r partial", ""},
		{"chop-decimal", "txnlog --chop -z 5 log.1", ""},
		{"chop-hex", "txnlog -c -z 0x10000001a log.100000001", ""},
		{"chop-without-zxid", "txnlog -c log.1", ""},
		{"snapshot-usage", "snapshot", ""},
		{"snapshot-plain", "snapshot snapshot.7", ""},
		{"snapshot-data", "snapshot -d snapshot.36.gz", ""},
		{"snapshot-json", "snapshot -json snapshot.36.snappy", ""},
		{"snapshot-both", "snapshot -d -json snapshot.7", ""},
		{"snapshot-missing", "snapshot nothing", ""},
		{"compare-usage", "compare", ""},
		{"compare-one-missing", "compare -l a -r b -n 1", ""},
		{"compare-plain", "compare --left snapshot.1f --right snapshot.d -b 2 -n 1", ""},
		{"compare-debug", "compare -l snapshot.d -r snapshot.36 -b 2 -n 1 -d", ""},
		{"compare-interactive", "compare -l snapshot.d -r snapshot.36 -b 2 -n 1 -i", "\n1\nx\n9\n/r\n/p1\n/zookeeper\n/no\n4\n\n"},
		{"summary-usage", "summary", ""},
		{"summary-depth", "summary snapshot.36 / 1", ""},
		{"summary-subtree", "summary snapshot.36 /zookeeper 0", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(testdata, c.name+".txt")
			if *record != "" {
				must(t, os.WriteFile(path, []byte(transcript(t, files, apaches, c.command, c.stdin)), 0o644))
			}
			want, err := os.ReadFile(path)
			must(t, err)
			if got := transcript(t, files, ours, c.command, c.stdin); got != string(want) {
				t.Errorf("%s printed:\n%s\nwant:\n%s", c.command, got, want)
			}
		})
	}
}

// TestDifferences covers docs/protocol/minor-differences.md#file-tools.
// A transcript that ends in its status has no new file.
func TestDifferences(t *testing.T) {
	files := inputs(t)
	for _, c := range []struct{ name, command, stdin, text, end string }{
		{"abort", "txnlog -r bad", "a\n", "Recovery aborted.", "status 0"},
		{"no answer", "txnlog -r bad", "", "standard input has ended", "status 1"},
		{"dump of a hole", "txnlog hole", "", "0x2 follows", "status 1"},
		{"recovery of a hole", "txnlog -r -y hole", "", "0x2 follows", "status 1"},
		{"partial entry", "txnlog partial", "", "Last transaction was partial.", "status 1"},
		{"chop at no transaction", "txnlog -c -z 99 log.1", "", "does not contain zxid 63", "status 1"},
		{"chop after damage", "txnlog -c -z 3 bad", "", "checksum", "status 1"},
		{"chop at the end", "txnlog -c -z 3 odd", "", "has 3 records", "odd.chopped3"},
		{"unknown flag", "txnlog -x log.1", "", "usage:", "status 1"},
		{"help of snapshot", "snapshot --help", "", "USAGE:", "status 0"},
		{"help of compare", "compare --help", "", "usage:", "status 0"},
		{"help of summary", "summary -h", "", "USAGE:", "status 0"},
		{"log as a snapshot", "snapshot log.1", "", "magic number", "status 1"},
		{"wrong seal", "snapshot unsealed", "", "checksum mismatch", "status 1"},
		{"no znode", "summary snapshot.7 /no 0", "", "has no znode /no", "status 1"},
		{"end of input", "compare -l snapshot.7 -r snapshot.7 -b 0 -n 0 -i", "/\n", "Filtered node /zookeeper", "status 1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := transcript(t, files, ours, c.command, c.stdin)
			if !strings.Contains(got, c.text) || !strings.HasSuffix(got, c.end+"\n") {
				t.Errorf("want %q, and %q at the end of:\n%s", c.text, c.end, got)
			}
		})
	}
}
