package envelope

import (
	"bytes"
	"compress/zlib"
	"io"
	"testing"
)

// stdlibInflate decompresses in with compress/zlib. It returns false if the stream is
// invalid or expands to more than MaxSize bytes.
func stdlibInflate(in []byte) ([]byte, bool) {
	r, err := zlib.NewReader(bytes.NewReader(in))
	if err != nil {
		return nil, false
	}
	out, err := io.ReadAll(io.LimitReader(r, MaxSize+1))
	return out, err == nil && len(out) <= MaxSize
}

func compressed(t testing.TB, level int, text []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	w, err := zlib.NewWriterLevel(&b, level)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// FuzzInflate checks that inflater and compress/zlib agree on arbitrary input.
func FuzzInflate(f *testing.F) {
	for _, e := range examples {
		for _, level := range []int{zlib.NoCompression, zlib.BestSpeed, zlib.BestCompression, zlib.HuffmanOnly} {
			f.Add(compressed(f, level, []byte(e.message)))
		}
	}
	f.Add(compressed(f, zlib.BestCompression, bytes.Repeat([]byte("abc"), 20000)))
	f.Add(compressed(f, zlib.BestCompression, bytes.Repeat([]byte("x"), MaxSize+1)))
	f.Fuzz(func(t *testing.T, in []byte) {
		want, wantOK := stdlibInflate(in)
		checkInflate(t, in, want, wantOK)
	})
}

func checkInflate(t *testing.T, in, want []byte, wantOK bool) {
	t.Helper()
	var i inflater
	out := make([]byte, MaxSize+slack)
	size, ok := i.inflate(out, in)
	if ok != wantOK || ok && !bytes.Equal(out[:size], want) {
		t.Errorf("%x: got %q, %v, want %q, %v", in, out[:size], ok, want, wantOK)
	}
}

// FuzzDeflated compresses a text at every level and checks inflater on each stream,
// both intact and with one corrupted byte.
func FuzzDeflated(f *testing.F) {
	for _, e := range examples {
		f.Add([]byte(e.message), uint16(9), byte(1))
	}
	f.Add(bytes.Repeat([]byte("abcdefgh 0123 "), 3000), uint16(300), byte(0x80))
	f.Fuzz(func(t *testing.T, text []byte, at uint16, flip byte) {
		if len(text) > MaxSize {
			return
		}
		for level := zlib.HuffmanOnly; level <= zlib.BestCompression; level++ {
			in := compressed(t, level, text)
			checkInflate(t, in, text, true)
			in[int(at)%len(in)] ^= flip
			want, ok := stdlibInflate(in)
			checkInflate(t, in, want, ok)
		}
	})
}

// FuzzOpen checks that Open handles arbitrary network input without panicking.
func FuzzOpen(f *testing.F) {
	for _, e := range examples {
		for _, text := range e.wire {
			f.Add(fromHex(f, text), true)
		}
		f.Add([]byte("!!"+e.message), false)
		f.Add([]byte(":"+withSum("1200000000:0042:1:"+e.message)), false)
	}
	k := exampleKey()
	var o Opener
	f.Fuzz(func(t *testing.T, wire []byte, encrypted bool) {
		if !encrypted { // encrypt the input so that it reaches the parser intact
			wire = sealPlain(k, string(wire))
		}
		id, sealed, err := SplitID(wire)
		if err != nil {
			return
		}
		m, err := o.Open(k, sealed)
		if err != nil {
			return
		}
		if len(m.Text) == 0 {
			return
		}
		again, err := k.SealAs(nil, string(id), m.Cipher, m.Counter, bytes.Clone(m.Text))
		if err != nil && len(m.Text) <= MaxMessage {
			t.Fatal(err)
		}
		if err == nil && len(again) == 0 {
			t.Error("SealAs returned no bytes")
		}
	})
}
