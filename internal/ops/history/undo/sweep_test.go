// SPDX-License-Identifier: Apache-2.0

package undo

import (
	"context"
	"slices"
	"testing"
	"time"

	"paddock/internal/test/testnet"
	"paddock/proto"
	"paddock/zk"
)

func TestServerRemovesAContainerDuringAnUndo(t *testing.T) {
	for name, child := range map[string]zk.CreateFlags{"ephemeral child": zk.Ephemeral, "persistent child": 0} {
		t.Run(name, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := newPrivateSite(t, nil)
				lock, later := s.root+"/lock", s.root+"/z"
				s.do(zk.CreateContainerOp(lock, nil, zk.OpenACL), zk.CreateOp(lock+"/child", nil, zk.OpenACL, child))
				s.do(slices.Repeat([]zk.Op{create(lock+"/n", ""), remove(lock + "/n")}, 20)...)
				s.do(create(later, "value"))
				since := s.now()
				_, err := s.c.Multi(s.ctx, remove(lock+"/child"), remove(lock), remove(later))
				s.must(err)

				slow := s.connect("ann:secret", zk.WithHooks(zk.Hooks{Call: func(context.Context, proto.OpCode, string) func(zk.CallInfo) {
					time.Sleep(time.Second) // for a sweep
					return nil
				}}))
				p, err := NewPlan(s.ctx, s.knowing(ann...).session(slow), s.deleted(s.root, since), Options{MaxRequest: 1000})
				s.must(err)
				err = p.Apply(s.ctx)
				if child != zk.Ephemeral {
					s.expectError(err, "the server removes a container")
					return
				}
				s.must(err)
				s.expect(later, "value", 0)
			})
		})
	}
}

func TestMissingContainerStopsTheRestoreOfItsValue(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := newPrivateSite(t, nil)
		lock := s.root + "/lock"
		s.do(zk.CreateContainerOp(lock, []byte("right"), zk.OpenACL))
		before := s.now()
		s.do(set(lock, "wrong"))
		p := s.plan(s.at(lock, before), Options{})
		s.do(remove(lock))
		s.expectError(p.Apply(s.ctx), "another client changed it")
	})
}
