package blockgzip

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

func compress(t testing.TB, text []byte) []byte {
	packed, err := io.ReadAll(Compress(bytes.NewReader(text)))
	check.Must(t, err)
	return packed
}

func compressWhole(t testing.TB, text []byte) []byte {
	var packed bytes.Buffer
	z, _ := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	_, err := z.Write(text)
	check.Must(t, errors.Join(err, z.Close()))
	return packed.Bytes()
}

// readAll returns the text of a file, and how many of its blocks can be read alone.
func readAll(t testing.TB, packed []byte) (text []byte, alone int, err error) {
	file := bytes.NewReader(packed)
	for r := NewReader(file, file.Size()); ; {
		block, at, err := r.Next(nil)
		text = append(text, block...)
		if err != nil {
			return text, alone, err
		}
		if at.Size > 0 {
			if again, err := new(Inflater).Block(nil, file, at); err != nil || !bytes.Equal(again, block) {
				t.Fatalf("the block at %v can't be read alone: %v", at, err)
			}
			alone++
		}
	}
}

func lines(size int) (text []byte) {
	for i := 0; len(text) < size; i++ {
		text = fmt.Appendf(text, "line %d %0200d\n", i, 0)
	}
	return text
}

func TestCompress_IsOneGzipMemberOfBlocks(t *testing.T) {
	withMarks := make([]byte, 70_000) // is stored without compression
	_, _ = rand.NewChaCha8([32]byte{}).Read(withMarks)
	copy(withMarks[1000:], flushMark)
	for name, c := range map[string]struct {
		text   []byte
		blocks int
	}{
		"empty":            {nil, 0},
		"lines":            {lines(2*BlockSize + 1000), 3},
		"no end of line":   {bytes.Repeat([]byte("x"), maxBlock+1), 2},
		"a mark by chance": {withMarks, 1},
	} {
		t.Run(name, func(t *testing.T) {
			packed := compress(t, c.text)
			z, err := gzip.NewReader(bytes.NewReader(packed))
			check.Must(t, err)
			z.Multistream(false)
			if text, err := io.ReadAll(z); err != nil || !bytes.Equal(text, c.text) {
				t.Errorf("gzip reads %d of %d bytes: %v", len(text), len(c.text), err)
			}
			if text, alone, err := readAll(t, packed); !errors.Is(err, io.EOF) || !bytes.Equal(text, c.text) || alone != c.blocks {
				t.Errorf("got %d bytes in %d blocks: %v", len(text), alone, err)
			}
			if program, err := exec.LookPath("gzip"); err == nil {
				test := exec.CommandContext(t.Context(), program, "-t")
				test.Stdin = bytes.NewReader(packed)
				check.Must(t, test.Run())
			}
		})
	}
}

func TestReader_OtherFiles(t *testing.T) {
	text := lines(2*BlockSize + 1000)
	ours, whole := compress(t, text), compressWhole(t, text)
	wrongSum := slices.Clone(ours)
	wrongSum[len(ours)-8]++
	for name, c := range map[string]struct {
		file        []byte
		least       int // bytes of text
		err         string
		needsBlocks bool
	}{
		"without blocks":  {whole, len(text), "EOF", true},
		"small":           {compressWhole(t, text[:10]), 10, "EOF", false},
		"appended member": {slices.Concat(ours, whole), 2 * len(text), "EOF", false},
		"truncated":       {ours[:len(ours)*3/4], BlockSize + 1000, "unexpected EOF", false},
		"wrong checksum":  {wrongSum, len(text), "gzip: invalid checksum", false},
		"empty":           {nil, 0, "unexpected EOF", false},
	} {
		got, _, err := readAll(t, c.file)
		if len(got) < c.least || !strings.HasPrefix(string(text)+string(text), string(got)) || err.Error() != c.err {
			t.Errorf("%s: got %d bytes, %v", name, len(got), err)
		}
		if NeedsBlocks(bytes.NewReader(c.file), int64(len(c.file))) != c.needsBlocks {
			t.Errorf("%s: NeedsBlocks isn't %v", name, c.needsBlocks)
		}
	}
}

// FuzzReader checks that Reader accepts only what gzip accepts, with the same text.
func FuzzReader(f *testing.F) {
	f.Add(compress(f, []byte("one\ntwo\n")))
	f.Add(compressWhole(f, []byte("one\n")))
	f.Fuzz(func(t *testing.T, file []byte) {
		got, _, err := readAll(t, file)
		if !errors.Is(err, io.EOF) || !bytes.HasPrefix(file, []byte(header)) {
			return
		}
		z, err := gzip.NewReader(bytes.NewReader(file))
		check.Must(t, err)
		if want, err := io.ReadAll(z); err == nil && !bytes.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
