// SPDX-License-Identifier: Apache-2.0

// Package sasl declares the two sides of a SASL exchange (RFC 4422), and implements
// DIGEST-MD5 (RFC 2831) without a security layer, as ZooKeeper uses it.
//
// The package does no I/O: the caller carries the tokens. A Client or a Server serves one
// exchange on one goroutine, and an error ends that exchange. No error contains a password
// or anything computed from one.
package sasl

// Client is the side that proves its identity.
type Client interface {
	// Start returns the first token, which may be empty but is not nil.
	Start() ([]byte, error)
	// Next answers a token of the server. A nil response means that there is nothing to send.
	Next(challenge []byte) (response []byte, err error)
	// Done reports whether the exchange has succeeded on this side.
	Done() bool
}

// Server is the side that checks an identity.
type Server interface {
	// Next answers a token of the client. It does not retain the token.
	Next(response []byte) (challenge []byte, err error)
	// Done reports whether the client has proved its identity.
	Done() bool
	// Identity returns the client's name once the exchange is done, and "" before.
	Identity() string
}

// Service names what a DIGEST-MD5 exchange is for. Host is also the realm.
type Service struct{ Protocol, Host string }

// ZooKeeper uses these fixed names, whatever the server's host is called.
var (
	ClientService = Service{"zookeeper", "zk-sasl-md5"}
	QuorumService = Service{"zookeeper-quorum", "zk-quorum-sasl-md5"}
)

func (s Service) uri() string { return s.Protocol + "/" + s.Host }
