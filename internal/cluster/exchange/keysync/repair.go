package keysync

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"testudo/internal/installation/keytable"
	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	editsTotal       = Metrics.Counter("key_edits_total", "Changes of client.keys that this worker has got from the master.")
	repairsTotal     = Metrics.Counter("key_repairs_total", "Times that this worker has compared its whole client.keys with the master's, and replaced it.")
	repairBytesTotal = Metrics.Counter("key_repair_bytes_total", "Bytes of client.keys that those repairs have fetched.")
)

// Repair describes what the master's client.keys is about to replace.
type Repair struct {
	Checksum   uint64 // checksum of the worker's keys
	Keys, Lost int    // the worker's keys, and how many of them the master lacks
	First      bool   // the worker hasn't been in step on this connection
	Edited     bool   // another program has changed the file since the worker was in step; false in a retry
}

// repair makes client.keys equal to the master's. If the master changes a chunk before it is fetched,
// repair returns nil without doing so; the next attempt keeps what this one has fetched.
func (c *workerSession) repair(ctx context.Context) error {
	reply, err := c.s.Request(ctx, cmdList, nil)
	if err != nil {
		return err
	}
	r := &reader{rest: reply}
	checksum := r.number()
	list, size := r.chunks(c.cfg.ChunkSize)
	if r.err != nil {
		return r.err
	}
	own := c.cfg.Table.Refresh().Text
	parts := map[chunk][]byte{}
	for part := range c.cfg.ChunkSize.split(own.Bytes()) {
		parts[chunkOf(part)] = part
	}
	fetched, complete, err := c.fetchMissing(ctx, list, parts)
	if !complete {
		return err
	}
	data := make([]byte, 0, size+size/8) // with room for the next edits
	for _, ch := range list {
		data = append(data, parts[ch]...)
	}
	text := keytable.Of(data)
	if text.Summary().Checksum != checksum {
		c.fetched = nil
		return errors.New("the repaired client.keys doesn't have the master's checksum")
	}
	if c.cfg.Rescue != nil {
		repair := Repair{Checksum: own.Summary().Checksum, Keys: own.Summary().Live, Lost: lostKeys(own, text), First: c.masters == 0}
		repair.Edited = !repair.First && repair.Checksum != c.masters && repair.Checksum != c.offered
		c.offered = repair.Checksum
		if err := c.cfg.Rescue(ctx, c.s, repair); err != nil {
			return err
		}
	}
	if err := c.cfg.Table.Replace(text); err != nil {
		return err
	}
	c.cfg.Metrics.Inc(repairsTotal)
	c.log.Info("Replaced client.keys with the master's.", slog.Int("agents", text.Summary().Live), slog.Int("bytes", size), slog.Int("fetched", fetched))
	c.settle(checksum)
	return nil
}

// fetchMissing adds the chunks of list that parts lacks, and returns their size. complete is false if
// one of them has changed on the master.
func (c *workerSession) fetchMissing(ctx context.Context, list []chunk, parts map[chunk][]byte) (size int, complete bool, err error) {
	earlier := c.fetched
	c.fetched = map[chunk][]byte{} // drop the chunks that the master no longer has
	var missing []keytable.Span
	at := 0
	for _, ch := range list {
		if part, ok := earlier[ch]; ok {
			parts[ch], c.fetched[ch] = part, part
		} else if _, ok := parts[ch]; !ok {
			missing = append(missing, keytable.Span{At: at, Len: ch.size})
		}
		at += ch.size
	}
	for len(missing) > 0 {
		n, bytes := 0, 0
		for ; n < min(len(missing), c.cfg.ChunkSize.perFetch()) && bytes+missing[n].Len <= maxFetch; n++ {
			bytes += missing[n].Len
		}
		reply, err := c.s.Request(ctx, cmdFetch, message(nil).spans(missing[:n]))
		if err != nil {
			return size, false, fmt.Errorf("fetch client.keys: %w", err)
		}
		r := &reader{rest: reply}
		for range n {
			part := r.bytes()
			ch := chunkOf(part)
			parts[ch], c.fetched[ch] = part, part
		}
		if r.err != nil || len(reply) > bytes+8*n {
			return size, false, errMalformed
		}
		c.log.Debug("Fetched a part of client.keys.", slog.Int("bytes", bytes), slog.Int("chunks_left", len(missing)-n))
		c.cfg.Metrics.Add(repairBytesTotal, int64(bytes))
		size, missing = size+bytes, missing[n:]
	}
	for _, ch := range list {
		if _, ok := parts[ch]; !ok {
			return size, false, nil
		}
	}
	return size, true, nil
}

// lostKeys returns the number of keys in own that masters lacks.
func lostKeys(own, masters *keytable.Text) (lost int) {
	for l := range own.Lines() {
		if l.Kind != keytable.Live {
			continue
		}
		key := l.Key()
		if _, kept := masters.Find(keytable.ID, key.Text, func(other keytable.Line) bool { return other.Key().Secret.Equal(key.Secret) }); !kept {
			lost++
		}
	}
	return lost
}
