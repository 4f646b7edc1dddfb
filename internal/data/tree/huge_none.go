// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package tree

func huge([]byte) {}

func notHuge([]byte) {}

func discard([]byte) {}

func populate([]byte) {}
