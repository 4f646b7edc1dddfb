// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"paddock/zk"
)

// A Config is the parsed data of a znode, which is reloaded when the znode changes. If
// the new data is invalid or the znode is deleted, the last valid value is kept. A Config
// is safe for concurrent use.
type Config[T any] struct {
	cache *Cache
	state atomic.Pointer[configState[T]]
}

type configState[T any] struct {
	value T
	err   error // why value is not the znode's
}

// WatchConfig loads the configuration at path and watches it for changes. It blocks until
// the first load completes. It returns [zk.ErrNoNode] if the znode is missing, or the
// error from parse if the data is invalid.
//
// If onChange is not nil, it is called with the current value after the first load and
// after each change. If the new data is invalid or the znode was deleted, it receives the
// last valid value and the error. See [WatchNode] for the scope of ctx and the
// restrictions on onChange.
func WatchConfig[T any](ctx context.Context, conn *Connector, path string, parse func([]byte) (T, error),
	onChange func(T, error),
) (*Config[T], error) {
	missing := fmt.Errorf("recipes: configuration %s: %w", path, zk.ErrNoNode)
	cfg := &Config[T]{}
	cfg.state.Store(&configState[T]{err: missing})
	cache, err := WatchNode(ctx, conn, path, func(ch Change) {
		next := configState[T]{value: cfg.Get()}
		if ch.New == nil {
			next.err = missing
		} else if value, err := parse(ch.New.Data); err != nil {
			next.err = fmt.Errorf("recipes: configuration %s: %w", path, err)
		} else {
			next.value = value
		}
		cfg.state.Store(&next)
		if onChange != nil {
			onChange(next.value, next.err)
		}
	})
	if err != nil {
		return nil, err
	}
	if err := cfg.state.Load().err; err != nil {
		cache.Close()
		return nil, err
	}
	cfg.cache = cache
	return cfg, nil
}

// Get returns the last valid value. It is lock-free.
func (cfg *Config[T]) Get() T { return cfg.state.Load().value }

// Err returns a non-nil error if the value may be stale: the znode is missing, its data
// is invalid, or updates are interrupted (see [Cache.Err]).
func (cfg *Config[T]) Err() error { return errors.Join(cfg.state.Load().err, cfg.cache.Err()) }

// Done returns a channel that is closed when the Config has stopped.
func (cfg *Config[T]) Done() <-chan struct{} { return cfg.cache.Done() }

// Close stops watching the znode.
func (cfg *Config[T]) Close() { cfg.cache.Close() }
