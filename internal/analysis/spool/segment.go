package spool

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"runtime/debug"

	"golang.org/x/sys/unix"
)

// A segment file is a header and a sequence of records. Numbers are little-endian.
//
//	header  segmentMagic, the offset at which the last record ends (4), its complement (4)
//	record  state (1), checksum (4), kind (1), length of the text (4), sequence number (8),
//	        stamp (8), text
//
// The checksum covers the text and the fields after the checksum. The record's offset is
// mixed in, so that a record inside the text of another isn't valid.
const (
	segmentMagic  = "spool\x00v1"
	segmentSuffix = ".events"
	segmentHeader = len(segmentMagic) + 8
	recordHeader  = 26
	maxRecord     = 1 << 20

	// The states of a record. UTF-8 has none of these bytes, so they rarely occur in a text.
	isWaiting   = 0xf5 // plus up to maxAttempts; see Spool.BeginReplay
	isFinished  = 0xfa
	maxAttempts = 3
)

// The kinds of records.
const (
	eventRecord    = 'e' // the stamp is the arrival time in Unix nanoseconds
	positionRecord = 'p' // see Spool.AddAt
	answerRecord   = 'a' // see Memo; the stamp is the event's sequence number
)

var (
	order      = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// Ticket identifies a record until [Spool.Commit] has finished it.
type Ticket struct {
	segment, offset uint32
	sequence        uint64
}

// record is a record outside of its segment.
type record struct {
	ticket     Ticket // set once the record is stored
	kind       byte
	isFinished bool
	stamp      uint64
	text       []byte
	textSum    uint32
}

func newRecord(kind byte, stamp uint64, text []byte) record {
	return record{kind: kind, stamp: stamp, text: text, textSum: crc32.Checksum(text, castagnoli)}
}

func (r *record) size() int { return recordHeader + len(r.text) }

func sizeOf(records []record) (size int) {
	for i := range records {
		size += records[i].size()
	}
	return size
}

func checksum(textSum uint32, header []byte, offset uint32) uint32 {
	return crc32.Update(textSum, castagnoli, header[5:recordHeader]) ^ offset
}

// put writes r into a segment's data, at the offset in its ticket.
func (r *record) put(data []byte) {
	b := data[r.ticket.offset:]
	copy(b[recordHeader:], r.text)
	b[0] = isWaiting
	b[5] = r.kind
	order.PutUint32(b[6:], uint32(len(r.text)))
	order.PutUint64(b[10:], r.ticket.sequence)
	order.PutUint64(b[18:], r.stamp)
	order.PutUint32(b[1:], checksum(r.textSum, b, r.ticket.offset))
}

// parseRecord returns the record at an offset of a segment's data, or false if there is no
// valid one. Its text points into data.
func parseRecord(data []byte, offset int) (r record, ok bool) {
	b := data[offset:]
	if len(b) < recordHeader || b[0]-isWaiting > maxAttempts && b[0] != isFinished || order.Uint32(b[6:]) > uint32(min(len(b)-recordHeader, maxRecord)) {
		return r, false
	}
	r = newRecord(b[5], order.Uint64(b[18:]), b[recordHeader:recordHeader+order.Uint32(b[6:])])
	r.ticket = Ticket{offset: uint32(offset), sequence: order.Uint64(b[10:])}
	r.isFinished = b[0] == isFinished
	return r, order.Uint32(b[1:]) == checksum(r.textSum, b, r.ticket.offset)
}

// segment is a mapped segment file. Spool.mu guards its fields.
type segment struct {
	number    uint32
	data      []byte
	end       int  // where the last record ends
	live      int  // records that aren't finished
	isDirty   bool // changed since the last sync
	isWriting bool // a writer appends to it without Spool.mu
	isRetired bool // gets no more records, and is deleted once live is 0
}

func (g *segment) name() string { return fmt.Sprintf("%06d%s", g.number, segmentSuffix) }

func (g *segment) room() int { return len(g.data) - g.end }

// endField returns the header field for the offset at which the last record ends. It is
// written with one store, which makes an append atomic.
func endField(end int) uint64 { return uint64(uint32(end)) | uint64(^uint32(end))<<32 }

// write stores records from an offset on, and completes their tickets, which have the sequence
// numbers. It changes no field of g, so it needs no lock.
func (g *segment) write(offset int, records []record) error {
	return guard(func() {
		for i := range records {
			r := &records[i]
			r.ticket.segment = g.number
			r.ticket.offset = uint32(offset)
			r.put(g.data)
			offset += r.size()
		}
		g.writeEnd(offset)
	})
}

func (g *segment) writeEnd(end int) { order.PutUint64(g.data[len(segmentMagic):], endField(end)) }

var zeros [64 << 10]byte

// writeEmpty fills a new segment file. It writes every byte, because a store into a hole of a
// mapped file would fault on a full disk.
func writeEmpty(file *os.File, size int) error {
	n, err := file.Write(order.AppendUint64([]byte(segmentMagic), endField(segmentHeader)))
	for at := n; at < size && err == nil; at += n {
		n, err = file.Write(zeros[at%len(zeros) : min(len(zeros), size-at+at%len(zeros))])
	}
	return err
}

// mapFile maps size bytes of a file, and closes the file.
func mapFile(file *os.File, size int) ([]byte, error) {
	defer file.Close()
	data, err := unix.Mmap(int(file.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	return data, os.NewSyscallError("mmap", err)
}

func (g *segment) unmap() error { return os.NewSyscallError("munmap", unix.Munmap(g.data)) }

var errFault = errors.New("the file was truncated, or the disk has failed or is full")

// guard calls access, which uses a mapped file. It returns errFault if the kernel can't
// provide a page.
func guard(access func()) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		v := recover()
		if _, isFault := v.(interface{ Addr() uintptr }); isFault {
			err = errFault
		} else if v != nil {
			panic(v)
		}
	}()
	access()
	return nil
}
