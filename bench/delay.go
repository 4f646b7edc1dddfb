// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"
	"unsafe"
)

// delay has each packet between two hosts take d longer, until the network is closed. Unlike a relay it
// also delays TCP's handshake. The packets pass through this process, since many kernels lack netem.
func (w *network) delay(d time.Duration) error {
	const device, table = "delay", 100
	tun, err := openTun(device)
	if err != nil {
		return fmt.Errorf("a delay needs a TUN device: %w", err)
	}
	w.tun = tun
	// Packets come back from the device with the address of a host, which the filter takes for forged.
	for _, name := range []string{"all", device} {
		if err := os.WriteFile("/proc/sys/net/ipv4/conf/"+name+"/rp_filter", []byte("0"), 0); err != nil {
			return err
		}
	}
	commands := fmt.Sprintf("link set %s txqueuelen 10000 up\nroute add default dev %[1]s table %d\n", device, table)
	for i := range w.hosts {
		commands += fmt.Sprintf("rule add iif v%d table %d\n", i+1, table)
	}
	go echoLate(tun, d)
	return script(commands, "ip", "-b", "-")
}

// openTun creates a TUN device in the namespace of this process. It ends with the file.
func openTun(name string) (*os.File, error) {
	fd, err := syscall.Open("/dev/net/tun", syscall.O_RDWR|syscall.O_CLOEXEC|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	request := struct { // struct ifreq
		name  [syscall.IFNAMSIZ]byte
		flags uint16
		_     [22]byte
	}{flags: syscall.IFF_TUN | syscall.IFF_NO_PI}
	copy(request.name[:], name)
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(fd), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&request)))
	if errno != 0 {
		syscall.Close(fd)
		return nil, errno
	}
	return os.NewFile(uintptr(fd), name), nil
}

// echoLate writes each packet of tun back after d, until tun is closed.
func echoLate(tun *os.File, d time.Duration) {
	type packet struct {
		due  time.Duration
		data []byte
	}
	underWay := make(chan packet, 10000)
	defer close(underWay)
	go func() {
		for p := range underWay {
			time.Sleep(p.due - clock())
			tun.Write(p.data) // a network may lose a packet
		}
	}()
	for b := make([]byte, 64<<10); ; {
		n, err := tun.Read(b)
		if err != nil {
			return
		}
		underWay <- packet{clock() + d, slices.Clone(b[:n])}
	}
}
