package daily

import (
	"context"
	"io"
	"os"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/throttle"
)

// This file checksums and compresses a file in a single pass, on several processors.

// block is a part of a text on its way through the stages.
type block struct {
	text     []byte
	packed   []byte
	deflater blockgzip.Deflater
}

type stage = throttle.Stage[block]

// pass takes the blocks of a text through stages. p may be nil.
func pass(ctx context.Context, p *throttle.Pacer, text io.Reader, stages ...stage) error {
	blocks := blockgzip.NewCutter(text)
	read := func(b *block) (err error) {
		b.text, err = blocks.Next(b.text)
		return err
	}
	return throttle.Pipeline(ctx, p, read, stages...)
}

// stages returns a stage for each checksum.
func (d Digest) stages() (stages []stage) {
	for _, h := range d.hashes {
		stages = append(stages, stage{Do: func(b *block) error {
			_, err := h.Write(b.text)
			return err
		}})
	}
	return stages
}

// pack compresses text into the named file, and runs the extra stages on each block. It fails before
// it uses the reserved space of the disk that holds the file "beside".
func (w *worker) pack(ctx context.Context, p *throttle.Pacer, name string, beside *os.File, text io.Reader, stages ...stage) (*alertindex.Packing, error) {
	packing := new(alertindex.Packing)
	content, out := io.Pipe()
	var running sync.WaitGroup
	defer running.Wait()
	defer content.Close()
	running.Go(func() {
		file := blockgzip.NewWriter(out)
		deflate := func(b *block) error {
			b.packed = b.deflater.Block(b.text)
			return nil
		}
		add := func(b *block) error {
			at, err := file.Add(b.text, b.packed)
			packing.Add(b.text, at)
			return err
		}
		stages = append(stages, stage{Do: deflate, IsParallel: true}, stage{Do: add})
		err := pass(ctx, p, text, stages...)
		if err == nil {
			err = file.Close()
		}
		out.CloseWithError(err)
	})
	return packing, w.write(name, stopAtReserve(beside, content))
}

// pacer returns w.Pacer, or nil for full speed while the files exceed their size limit.
func (w *worker) pacer() *throttle.Pacer {
	if w.isOverLimit {
		return nil
	}
	return w.Pacer
}

// paced wraps r in a reader that pauses for the analysis, and fails when ctx ends.
func (w *worker) paced(ctx context.Context, r io.Reader) io.Reader {
	since := time.Now()
	return readerFunc(func(buffer []byte) (int, error) {
		w.pacer().Rest(ctx, &since)
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		return r.Read(buffer)
	})
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(buffer []byte) (int, error) { return f(buffer) }
