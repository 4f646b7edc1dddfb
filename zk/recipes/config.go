// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"paddock/zk"
)

// A Config is the parsed data of a znode, which is reloaded when the znode changes.
// If the new data is invalid or the znode is deleted, the last good value stays.
// A Config is safe for concurrent use.
type Config[T any] struct {
	cache *Cache
	state atomic.Pointer[configState[T]]
}

type configState[T any] struct {
	value T
	err   error // why value is not the znode's
}

// WatchConfig loads the configuration at path. It fails if the znode is missing or
// parse refuses its data.
//
// If onChange is not nil, it receives the value in force after the first load and
// after each change, with the error if that change was refused. The rules of
// [WatchNode] apply to it and to ctx.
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

// Get returns the last good value. It takes no lock.
func (cfg *Config[T]) Get() T { return cfg.state.Load().value }

// Err returns why the value may differ from the znode, or nil.
func (cfg *Config[T]) Err() error { return errors.Join(cfg.state.Load().err, cfg.cache.Err()) }

// Done is like [Cache.Done].
func (cfg *Config[T]) Done() <-chan struct{} { return cfg.cache.Done() }

// Close stops the reloading.
func (cfg *Config[T]) Close() { cfg.cache.Close() }
