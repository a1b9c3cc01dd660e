package alertindex

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"sort"
)

// maxLine is the maximum length of a line in a block, in bytes.
const maxLine = 8 << 20

// Lines calls found with the text from each of the ascending offsets to the end of its line.
// The text is valid only during the call. Offsets that the file
// doesn't have are left out.
//
// Without an index, a compressed file is inflated up to the last offset.
func (r *Reader) Lines(ctx context.Context, f *File, offsets []int64, found func(i int, line []byte)) error {
	if !f.Compressed {
		return f.plainLines(offsets, found)
	}
	var current Extent
	stream := f.Rest(false)
	for i, offset := range offsets {
		var err error
		if at := sort.Search(len(f.Blocks), func(i int) bool { return f.Blocks[i].End() > offset }); at < len(f.Blocks) && offset >= current.End() {
			current = f.Blocks[at]
			err = r.ReadText(f, &current)
		}
		for err == nil && offset >= current.End() {
			if current, err = stream.Next(r); err == nil {
				err = ctx.Err()
			}
		}
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		line, _, _ := bytes.Cut(r.text[max(offset-current.Start, 0):], []byte("\n"))
		if offset >= 0 {
			found(i, line)
		}
	}
	return nil
}

func (f *File) plainLines(offsets []int64, found func(i int, line []byte)) error {
	in := bufio.NewReader(nil)
	for i, offset := range offsets {
		if offset < 0 || offset >= f.Stored {
			continue
		}
		in.Reset(io.NewSectionReader(f.data, offset, maxLine))
		line, err := in.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		found(i, bytes.TrimSuffix(line, []byte("\n")))
	}
	return nil
}
