package logstore

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"os"
)

// Offsets and values in version 2 of bbolt's file format. The format stores numbers in
// native byte order.
const (
	pageFlags    = 8
	pageCount    = 10
	pageOverflow = 12
	pageHeader   = 16
	elementSize  = 16

	metaRoot     = pageHeader + 16
	metaFreelist = pageHeader + 32
	metaPages    = pageHeader + 40
	metaTx       = pageHeader + 48
	metaChecksum = pageHeader + 56

	branchPage   = 0x01
	leafPage     = 0x02
	freelistPage = 0x10
	bucketLeaf   = 0x01   // flag of an element whose value is a bucket
	longFreelist = 0xffff // special count value: the freelist's first element holds the real count
)

var native = binary.NativeEndian

// checkPages verifies that each page of a bbolt file is either free or used exactly once.
// bbolt trusts its pages: it would follow a cycle until memory runs out, overwrite a page
// that is wrongly listed as free, and silently undo the last transaction if its meta page
// is damaged. Its own check runs in a goroutine whose faults we can't recover from.
func checkPages(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // the file was only read
	info, err := f.Stat()
	if err != nil {
		return err
	}
	c := pageChecker{file: f}
	meta, err := c.newestMeta(uint64(info.Size()) / pageSize)
	if err != nil {
		return err
	}
	c.seen = make([]bool, native.Uint64(meta[metaPages:]))
	c.seen[0], c.seen[1] = true, true
	// Offsets in a damaged page may point outside it; guard reports that.
	return guard(func() error {
		if err := c.checkTree(native.Uint64(meta[metaRoot:])); err != nil {
			return err
		}
		return c.checkFreelist(native.Uint64(meta[metaFreelist:]))
	})
}

type pageChecker struct {
	file *os.File
	seen []bool // indexed by page number
}

func badPage(id uint64) error { return fmt.Errorf("%w: page %d is invalid", ErrDamaged, id) }

func (c *pageChecker) read(id, pages uint64) ([]byte, error) {
	b := make([]byte, pages*pageSize)
	if _, err := c.file.ReadAt(b, int64(id*pageSize)); err != nil {
		return nil, fmt.Errorf("%w: page %d: %w", ErrDamaged, id, err)
	}
	return b, nil
}

// newestMeta returns the meta page of the last transaction. Both meta pages must be
// intact: their fields lie in one sector, so a crash can't tear them.
func (c *pageChecker) newestMeta(filePages uint64) ([]byte, error) {
	var newest []byte
	for id := range uint64(2) {
		page, err := c.read(id, 1)
		if err != nil {
			return nil, err
		}
		sum := fnv.New64a()
		_, _ = sum.Write(page[pageHeader:metaChecksum]) // a hash never fails
		if sum.Sum64() != native.Uint64(page[metaChecksum:]) {
			return nil, badPage(id)
		}
		if newest == nil || native.Uint64(page[metaTx:]) > native.Uint64(newest[metaTx:]) {
			newest = page
		}
	}
	if pages := native.Uint64(newest[metaPages:]); pages < 2 || pages > filePages {
		return nil, fmt.Errorf("%w: it has %d of its %d pages", ErrDamaged, filePages, pages)
	}
	return newest, nil
}

// claim marks a page as seen. It fails if the page doesn't exist or was seen before.
func (c *pageChecker) claim(id uint64) error {
	if id >= uint64(len(c.seen)) || c.seen[id] {
		return badPage(id)
	}
	c.seen[id] = true
	return nil
}

// load reads a page and its overflow pages, and marks them as seen.
func (c *pageChecker) load(id uint64) ([]byte, error) {
	if err := c.claim(id); err != nil {
		return nil, err
	}
	page, err := c.read(id, 1)
	if err != nil {
		return nil, err
	}
	if native.Uint64(page) != id {
		return nil, badPage(id)
	}
	overflow := uint64(native.Uint32(page[pageOverflow:]))
	if overflow == 0 {
		return page, nil
	}
	for i := range overflow {
		if err := c.claim(id + 1 + i); err != nil {
			return nil, err
		}
	}
	return c.read(id, 1+overflow)
}

// checkTree checks the B-tree rooted at page id, including nested buckets, and marks its
// pages as seen.
func (c *pageChecker) checkTree(id uint64) error {
	page, err := c.load(id)
	if err != nil {
		return err
	}
	return c.checkNode(id, page)
}

// checkNode checks a branch or leaf that lies in page id.
func (c *pageChecker) checkNode(id uint64, node []byte) error {
	flags := native.Uint16(node[pageFlags:])
	if flags != branchPage && flags != leafPage {
		return badPage(id)
	}
	for i := range int(native.Uint16(node[pageCount:])) {
		element := node[pageHeader+i*elementSize:]
		var err error
		if flags == branchPage {
			err = c.checkTree(native.Uint64(element[8:]))
		} else {
			err = c.checkValue(id, element)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkValue checks one leaf element of page id. If the element is a bucket, its value
// holds the bucket's root page number and a counter. A root page number of 0 means that the
// bucket's only leaf is stored inline after them.
func (c *pageChecker) checkValue(id uint64, element []byte) error {
	start := uint64(native.Uint32(element[4:])) + uint64(native.Uint32(element[8:]))
	end := start + uint64(native.Uint32(element[12:]))
	value := element[start:end:end]
	switch {
	case native.Uint32(element)&bucketLeaf == 0:
		return nil
	case native.Uint64(value) != 0:
		return c.checkTree(native.Uint64(value))
	case native.Uint16(value[16+pageFlags:]) != leafPage:
		return badPage(id)
	}
	return c.checkNode(id, value[16:])
}

// checkFreelist marks the free pages as seen, and checks that they are exactly the pages
// that checkTree hasn't visited.
func (c *pageChecker) checkFreelist(id uint64) error {
	page, err := c.load(id)
	if err != nil {
		return err
	}
	if native.Uint16(page[pageFlags:]) != freelistPage {
		return badPage(id)
	}
	count, list := uint64(native.Uint16(page[pageCount:])), page[pageHeader:]
	if count == longFreelist {
		count, list = native.Uint64(list), list[8:]
	}
	for i := range count {
		if err := c.claim(native.Uint64(list[8*i:])); err != nil {
			return err
		}
	}
	for lost, seen := range c.seen {
		if !seen {
			return fmt.Errorf("%w: page %d is neither used nor free", ErrDamaged, lost)
		}
	}
	return nil
}
