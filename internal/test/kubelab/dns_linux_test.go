// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"net"
	"net/netip"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// resolve returns the address of POD.SERVICE.NAMESPACE.svc.cluster.local, if a headless Service gives it one.
func (k *kubelet) resolve(name string) (netip.Addr, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range k.pods {
		s := k.services[p.Metadata.Namespace+"/"+p.Spec.Subdomain]
		if s != nil && p.host() == strings.TrimSuffix(name, ".") && p.running.Load() && s.Spec.ClusterIP == "None" &&
			selects(s.Spec.Selector, p.Metadata.Labels) && (s.Spec.PublishNotReadyAddresses || p.ready.Load()) {
			return p.address, true
		}
	}
	return netip.Addr{}, false
}

func (k *kubelet) serveDNS(conn net.PacketConn) {
	for buf := make([]byte, 1500); ; {
		n, from, err := conn.ReadFrom(buf)
		var m dnsmessage.Message
		if err != nil || m.Unpack(buf[:n]) != nil || len(m.Questions) != 1 {
			continue
		}
		m.Response, m.Authoritative, m.Additionals = true, true, nil
		q := m.Questions[0]
		if address, ok := k.resolve(q.Name.String()); !ok {
			m.RCode = dnsmessage.RCodeNameError
		} else if q.Type == dnsmessage.TypeA {
			m.Answers = []dnsmessage.Resource{{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
				Body:   &dnsmessage.AResource{A: address.As4()},
			}}
		}
		if answer, err := m.Pack(); err == nil {
			conn.WriteTo(answer, from)
		}
	}
}
