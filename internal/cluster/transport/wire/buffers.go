package wire

import "sync"

// Pooled buffers come in a few sizes, each four times the previous one. The two largest
// fit payloads of 256 KiB and 1 MiB after Fernet encryption. Larger buffers are not
// pooled, so a rare huge message costs memory only while it is in use.
const (
	smallest  = 384
	growth    = 4
	numSizes  = 7    // the largest is 1.5 MiB
	firstRead = 6144 // maximum bytes allocated for a frame before its payload arrives
)

// Buffers is a pool of payload buffers. The zero value is ready to use. Any number of
// decoders and senders may share it concurrently.
type Buffers struct {
	pools [numSizes]sync.Pool // pools[i] holds *[]byte with capacity smallest*growth^i
}

// Get returns an empty buffer with a capacity of at least n bytes.
func (b *Buffers) Get(n int) []byte {
	size := smallest
	for i := range b.pools {
		if n <= size {
			if p, ok := b.pools[i].Get().(*[]byte); ok {
				return (*p)[:0]
			}
			return make([]byte, 0, size)
		}
		size *= growth
	}
	return make([]byte, 0, n)
}

// Put returns a buffer to the pool; do not use it or any slice of it afterwards. Any
// slice may be passed, but only once. It is ignored if its capacity isn't one of the
// pooled sizes.
func (b *Buffers) Put(buf []byte) {
	size := smallest
	for i := range b.pools {
		if cap(buf) == size {
			buf = buf[:0]
			b.pools[i].Put(&buf)
			return
		}
		size *= growth
	}
}

// grown returns buf with spare capacity, for a payload of which n bytes are still
// missing. So that a peer can't make us allocate memory just by announcing a length,
// the new size is at most firstRead or four times the bytes received so far.
func (b *Buffers) grown(buf []byte, n int) []byte {
	if cap(buf) > len(buf) {
		return buf
	}
	want := min(len(buf)+n, max(firstRead, growth*len(buf)))
	if len(buf) > MaxFrame {
		// Grow by at least half, so that a message of many frames doesn't need a new
		// allocation for each.
		want = max(want, len(buf)+len(buf)/2)
	}
	bigger := append(b.Get(want), buf...)
	b.Put(buf)
	return bigger
}
