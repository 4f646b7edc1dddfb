// SPDX-License-Identifier: Apache-2.0

package reply

import "weak"

// NewFrame returns a frame for Queue.Fill with room for a record of recordLen bytes. It reuses the buffer of an
// earlier reply of about that size. That saves allocating and clearing a buffer for each of the many watchers that
// read the same long list.
func (b *Budget) NewFrame(recordLen int) []byte {
	size := HeaderLen + recordLen
	if size+size/8 <= Small { // no recycled buffer fits, so leave them for other replies
		return make([]byte, HeaderLen, size)
	}
	ref, _ := b.written.Get().(weak.Pointer[Buffer])
	old := ref.Value()
	// The budget counts a frame's length, so its capacity must not be much larger.
	if old == nil || cap(old.Bytes) < size || cap(old.Bytes) > size+size/8 {
		return make([]byte, HeaderLen, size)
	}
	b.garbage.Add(-int64(cap(old.Bytes)))
	return old.Bytes[:HeaderLen]
}

// recycle offers a large buffer to NewFrame. The budget no longer counts the buffer, so the reference is weak:
// the next garbage collection must be able to free it.
func (b *Budget) recycle(buf *Buffer) {
	b.discard(int64(cap(buf.Bytes)))
	//lint:ignore SA6002 a small allocation is negligible beside a buffer of this size
	b.written.Put(weak.Make(buf))
}
