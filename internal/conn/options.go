// SPDX-License-Identifier: Apache-2.0

package conn

import (
	"log/slog"
	"net"
	"time"

	"paddock/internal/pipeline"
)

// Options configure a Server.
type Options struct {
	Logger           *slog.Logger
	Pipeline         *pipeline.Pipeline
	MaxFrame         int           // bytes of a request
	MaxPerAddress    int           // connections from one address; 0 is unlimited
	MaxTotal         int           // connections; 0 is unlimited
	HandshakeTimeout time.Duration // for the first frame
	KeepAlive        bool
	Rounds           bool                     // read unwrapped connections in rounds, if the system can
	FourLetter       func(word string) []byte // answers a four-letter word; if nil, words are not recognized

	// Wrap, if not nil, puts a layer such as tls.Server over each connection. It
	// must not block. A handshake in the layer's first Read counts toward
	// HandshakeTimeout.
	Wrap func(net.Conn) net.Conn
}
