// SPDX-License-Identifier: Apache-2.0

package vmlab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"paddock/internal/test/testport"
)

// patience bounds one step, such as a boot, on a busy machine.
const patience = 10 * time.Minute

// Without norandmaps, QEMU translates each process anew and a boot takes minutes. Without pci=noacpi,
// ACPI times out under load; acpi=off would make the clock lose time. highres=off slows the Go runtime's
// 20 µs timer, which would keep the emulated processor busy.
const kernelArgs = "root=/dev/vda rw console=ttyS0 quiet norandmaps pci=noacpi mitigations=off no_timer_check tsc=reliable " +
	"highres=off cryptomgr.notests init_on_alloc=0 apparmor=0 selinux=0 audit=0 nosoftlockup systemd.default_timeout_start_sec=600"

// artifact returns the path of a file that .ci/vm has built.
func artifact(t *testing.T, name string) string {
	dir := os.Getenv("PADDOCK_VM")
	if dir == "" {
		t.Skip("run .ci/vm")
	}
	return filepath.Join(dir, name)
}

// A guest has the packages and the leak program in /root, and the empty disks /dev/vdb and /dev/vdc.
type guest struct {
	t       *testing.T
	dir     string
	sshPort int
	servers []string  // host addresses of the guest's ports 2181 to 2183
	qemu    *exec.Cmd // nil while the power is off
}

func newGuest(t *testing.T) *guest {
	image := artifact(t, "root.img")
	t.Parallel()
	g := &guest{t: t, dir: t.TempDir(), sshPort: testport.Free(t)}
	for range 3 {
		g.servers = append(g.servers, fmt.Sprint("127.0.0.1:", testport.Free(t)))
	}
	onHost(t, "cp", "--sparse=always", image, g.dir+"/vda")
	onHost(t, "truncate", "--size=1G", g.dir+"/vdb", g.dir+"/vdc")
	for _, name := range []string{"paddock.deb", "previous.deb", "leak"} { // far faster than the emulated network
		onHost(t, "debugfs", "-w", "-R", fmt.Sprintf("write %s /root/%s", artifact(t, name), name), g.dir+"/vda")
	}
	t.Cleanup(func() {
		g.cutPower()
		if t.Failed() {
			console, _ := os.ReadFile(g.dir + "/console")
			t.Logf("console:\n%s", console)
		}
	})
	g.boot()
	return g
}

// scenario runs a subtest. Scenarios share a guest, because a boot and an installation take a minute.
func (g *guest) scenario(name string, play func(*testing.T, *guest)) {
	parent := g.t
	parent.Run(name, func(t *testing.T) {
		g.t = t
		t.Cleanup(func() {
			if t.Failed() {
				journal, _ := g.try("journalctl --lines=40 --output=cat --unit='paddock*'; systemctl list-jobs")
				t.Logf("journal:\n%s", journal)
			}
		})
		play(t, g)
	})
	g.t = parent
}

func (g *guest) boot() {
	g.t.Helper()
	network := fmt.Sprintf("user,model=virtio-net-pci,restrict=on,ipv6=off,hostfwd=tcp:127.0.0.1:%d-:22", g.sshPort)
	for i, addr := range g.servers {
		network += fmt.Sprintf(",hostfwd=tcp:%s-:%d", addr, 2181+i)
	}
	cmd := exec.Command("qemu-system-x86_64", "-accel", "tcg", "-cpu", "Nehalem", "-m", "1536", "-nodefaults", "-display", "none",
		"-icount", "shift=2", // the clock follows executed instructions, so a busy host causes no timeouts in the guest
		"-no-reboot", "-kernel", artifact(g.t, "kernel"), "-initrd", artifact(g.t, "initrd"), "-append", kernelArgs,
		"-nic", network, "-device", "virtio-rng-pci", "-serial", "file:"+g.dir+"/console")
	for _, disk := range []string{"vda", "vdb", "vdc"} {
		cmd.Args = append(cmd.Args, "-drive", "format=raw,if=virtio,cache=unsafe,file="+g.dir+"/"+disk)
	}
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(g.t, cmd.Start())
	g.qemu = cmd
	g.await("systemctl is-active basic.target")
}

// cutPower loses the guest's page cache, and keeps what has reached its disks.
func (g *guest) cutPower() {
	if g.qemu != nil {
		g.qemu.Process.Kill()
		g.qemu.Wait()
		g.qemu = nil
	}
}

func (g *guest) reboot() {
	g.t.Helper()
	qemu := g.qemu
	timeout := time.AfterFunc(patience, func() { qemu.Process.Kill() })
	defer timeout.Stop()
	g.try("systemctl start --no-block reboot.target") // the connection may end first
	must(g.t, qemu.Wait())                            // -no-reboot ends QEMU, and with it all stale connections
	g.boot()
}

// try runs a bash script as root, up to its first failure.
func (g *guest) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	out, err := exec.CommandContext(ctx, "ssh", "-q", "-F", "none", "-i", artifact(g.t, "key"), "-p", strconv.Itoa(g.sshPort),
		"-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "BatchMode=yes",
		"-o", "ConnectTimeout=8", "-o", "ServerAliveInterval=20",
		"-o", "ControlMaster=auto", "-o", "ControlPersist=600", "-o", "ControlPath="+g.dir+"/ssh", // a login can time out under load
		"root@127.0.0.1", "set -e; "+script).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out)), err
}

func (g *guest) run(script string) string {
	g.t.Helper()
	out, err := g.try(script)
	must(g.t, err)
	return out
}

func (g *guest) expect(script, want string) {
	g.t.Helper()
	if got := g.run(script); got != want {
		g.t.Fatalf("%s: got %q, want %q", script, got, want)
	}
}

// await repeats a script until it succeeds.
func (g *guest) await(script string) {
	g.t.Helper()
	await(g.t, func() error {
		_, err := g.try(script)
		return err
	})
}

// install installs the package, and opens its default server to the host. Preallocation is slow under emulation.
func (g *guest) install() {
	g.t.Helper()
	g.run("dpkg --install paddock.deb; sed -i s/^clientPortAddress.*/preAllocSize=256/ /etc/zookeeper/zoo.cfg")
}

// addDisk formats and mounts a disk. Its label is its device name, and the boot does not wait for it.
func (g *guest) addDisk(device, fileSystem, dir string) {
	g.t.Helper()
	g.run(fmt.Sprintf(`mkfs.%[2]s -q -L %[1]s /dev/%[1]s; mkdir -p %[3]s
		echo LABEL=%[1]s %[3]s %[2]s nofail,x-systemd.device-timeout=0 >>/etc/fstab
		udevadm trigger --settle /dev/%[1]s; systemctl daemon-reload; systemctl start %[3]s`, device, fileSystem, dir))
}

func onHost(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%q: %v\n%s", args, err, out)
	}
}

func await(t *testing.T, try func() error) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for err := try(); err != nil; err = try() {
		if time.Now().After(deadline) {
			t.Fatal("timed out:", err)
		}
		time.Sleep(500 * time.Millisecond)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
