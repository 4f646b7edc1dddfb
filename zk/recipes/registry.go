// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"paddock/zk"
)

// A Registry maps the names of services to their instances, like Curator's
// ServiceDiscovery. It is safe for concurrent use.
type Registry struct {
	conn *Connector
	root base // has no client
	opts []Option
}

// NewRegistry returns the registry at path.
func NewRegistry(conn *Connector, path string, opts ...Option) *Registry {
	return &Registry{conn, newBase(nil, path, opts), opts}
}

// Register adds an instance to the registry until the returned Registration is closed or
// the process exits. It blocks as [KeepEphemeral] does, and the instance is registered
// again automatically after its session expires. The instance's ID defaults to a random
// UUID, and Registered to the current time.
func (r *Registry) Register(ctx context.Context, in Instance) (*Registration, error) {
	if in.ID == "" {
		in.ID = Curator.uuid()
	}
	path, data, err := r.encode(&in, dynamicService)
	if err != nil {
		return nil, err
	}
	node, err := keepEphemeral(ctx, r.conn, r.service(nil, in.Name).at(path), data)
	if err != nil {
		return nil, err
	}
	return &Registration{node, in}, nil
}

// RegisterPermanent adds an instance that stays registered until [Registry.Unregister] is
// called. Use it for a service that is not itself a ZooKeeper client. The instance must
// have a Name and an ID. It replaces a permanent instance with the same ID; if the
// existing instance is not permanent, the error is [zk.ErrNodeExists].
func (r *Registry) RegisterPermanent(ctx context.Context, in Instance) error {
	path, data, err := r.encode(&in, permanentService)
	if err != nil {
		return err
	}
	size := sizeCheck{size: len(data)}
	return r.conn.do(ctx, func(c *zk.Client) error {
		for b := r.service(c, in.Name); ; {
			if _, err := b.create(ctx, path, data, 0); !errors.Is(err, zk.ErrNodeExists) {
				return size.check(err)
			}
			stat, _, err := b.c.Exists(ctx, path)
			if err != nil {
				return err
			}
			if stat.EphemeralOwner != 0 {
				return fmt.Errorf("recipes: the instance %s is not permanent: %w", path, zk.ErrNodeExists)
			}
			if _, err := b.c.Set(ctx, path, data, zk.AnyVersion); !errors.Is(err, zk.ErrNoNode) {
				return size.check(err)
			}
		}
	})
}

// Unregister removes a permanent instance, if it exists.
func (r *Registry) Unregister(ctx context.Context, service, id string) error {
	if err := checkNames(service, id); err != nil {
		return err
	}
	return r.do(ctx, func(b base) error { return b.remove(ctx, b.child(service+"/"+id)) })
}

// Services returns the sorted names of the services. Some may have no instance.
func (r *Registry) Services(ctx context.Context) (names []string, err error) {
	err = r.do(ctx, func(b base) error {
		names, err = b.children(ctx, b.path)
		return err
	})
	slices.Sort(names)
	return names, err
}

// Instances returns the current instances of a service, as [Provider.Instances] does, but
// does not keep watching them.
func (r *Registry) Instances(ctx context.Context, service string) ([]Instance, error) {
	p, err := r.Provider(ctx, service, nil)
	if err != nil {
		return nil, err
	}
	defer p.Close()
	return p.Instances(), nil
}

// service returns the directory of a service.
func (r *Registry) service(c *zk.Client, name string) base {
	return newBase(c, r.root.child(name), r.opts)
}

func (r *Registry) do(ctx context.Context, f func(base) error) error {
	return r.conn.do(ctx, func(c *zk.Client) error { return f(newBase(c, r.root.path, r.opts)) })
}

// encode returns the znode of an instance. It sets in.Registered if that is zero.
func (r *Registry) encode(in *Instance, serviceType string) (path string, data []byte, err error) {
	if err := checkNames(in.Name, in.ID); err != nil {
		return "", nil, err
	}
	in.Registered = cmp.Or(in.Registered, time.Now())
	data, err = encodeInstance(*in, serviceType)
	return r.root.child(in.Name + "/" + in.ID), data, err
}

// A Registration keeps an instance in a [Registry]. It is safe for concurrent use.
type Registration struct {
	node  *EphemeralNode
	first Instance
}

// ID returns the id of the instance.
func (reg *Registration) ID() string { return reg.first.ID }

// Update replaces the instance, for example to disable it before a shutdown. Its
// Name, ID and Registered stay as they are.
func (reg *Registration) Update(ctx context.Context, in Instance) error {
	in.Name, in.ID, in.Registered = reg.first.Name, reg.first.ID, reg.first.Registered
	data, err := encodeInstance(in, dynamicService)
	if err != nil {
		return err
	}
	return reg.node.Set(ctx, data)
}

// Err returns nil while the registration is being maintained. Otherwise it returns an
// error that explains why the instance may be missing from the registry.
func (reg *Registration) Err() error { return reg.node.Err() }

// Done returns a channel that is closed when the Registration has stopped.
func (reg *Registration) Done() <-chan struct{} { return reg.node.Done() }

// Close removes the instance from the registry. If ctx is done first, Close returns the
// context's error and the removal continues in the background.
func (reg *Registration) Close(ctx context.Context) error { return reg.node.Close(ctx) }
