// Package blockgzip writes gzip files of text whose blocks can be inflated one by one
// (docs/internals/formats.md#compressed-files-of-alerts). Such a file is one ordinary gzip
// member, so every tool can read it and verify its checksum.
package blockgzip

import (
	"bufio"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
)

const (
	// BlockSize is the size from which a block ends with its current line.
	BlockSize = 1 << 20
	// maxBlock ends a block even within a line.
	maxBlock = 8 << 20

	// header has an empty extra field with the ID "TB", which marks the file as made of blocks.
	header = "\x1f\x8b\x08\x04\x00\x00\x00\x00\x00\xff" + "\x04\x00TB\x00\x00"
	// flushMark ends each block, and lastBlock the deflate stream.
	flushMark = "\x00\x00\xff\xff"
	lastBlock = "\x01" + flushMark
)

// Cutter cuts text into blocks. Where they end depends only on the text.
type Cutter struct{ in *bufio.Reader }

// NewCutter returns a Cutter for the text in r.
func NewCutter(r io.Reader) *Cutter { return &Cutter{bufio.NewReader(r)} }

// Next reads a block into buffer, and returns it. After the last block it returns io.EOF. With
// another error, it also returns the text that it could read.
func (c *Cutter) Next(buffer []byte) (block []byte, err error) {
	block = buffer[:0]
	for err == nil && len(block) < BlockSize {
		var n int
		block = slices.Grow(block, 1+len(block)/2) // a short text needs no whole block of memory
		n, err = c.in.Read(block[len(block):min(cap(block), BlockSize)])
		block = block[:len(block)+n]
	}
	for err == nil && block[len(block)-1] != '\n' && len(block) < maxBlock {
		var next byte
		if next, err = c.in.ReadByte(); err == nil {
			block = append(block, next)
		}
	}
	if len(block) > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return block, err
}

// checksum is the content of gzip's trailer.
type checksum struct {
	crc  uint32
	size int64
}

func (s *checksum) add(text []byte) {
	s.crc, s.size = crc32.Update(s.crc, crc32.IEEETable, text), s.size+int64(len(text))
}

// ending returns the bytes after the last block.
func (s *checksum) ending() []byte {
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32([]byte(lastBlock), s.crc), uint32(s.size))
}

func hasBlocks(file io.ReaderAt) bool {
	var start [len(header)]byte
	_, err := file.ReadAt(start[:], 0)
	return err == nil && string(start[:]) == header
}

// NeedsBlocks reports whether a gzip file has no blocks, and is so large that reading its last
// lines takes much longer than it would with blocks.
func NeedsBlocks(file io.ReaderAt, size int64) bool {
	var textSize [4]byte // modulo 4 GiB
	_, err := file.ReadAt(textSize[:], size-4)
	return err == nil && !hasBlocks(file) && max(size, int64(binary.LittleEndian.Uint32(textSize[:]))) > 2*BlockSize
}
