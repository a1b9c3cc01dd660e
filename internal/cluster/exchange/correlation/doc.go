// Package correlation carries events from workers to the master, for rules that count
// events across the whole cluster (docs/reference/rules.md#counts-of-frequency-rules). It treats the
// record of a forwarded event as opaque bytes. Messages and metrics call such an event a "sighting".
//
// A worker sends one batch at a time and repeats it until the master confirms it. The
// master recognises a repeated batch by its id, so no event counts twice.
package correlation

import (
	"encoding/binary"
	"errors"
	"time"

	"testudo/internal/platform/status"
)

const (
	// feature is the capability that a master offers if it counts events across the
	// cluster.
	feature = "sightings"
	// command carries a batch to the master.
	command = "t_sightings"

	// clockPeriod is how often an idle worker sends an empty batch, so that the master
	// can measure its clock.
	clockPeriod = time.Minute

	// maxBatchBytes limits the total size of the records in a batch, and so also the
	// size of a single record.
	maxBatchBytes = 1 << 20
	// maxBatchRecords bounds the number of records in a batch.
	maxBatchRecords = 4096
	// headerBytes is the size of a batch's id and time.
	headerBytes = 16
	// lengthBytes is the size of the length before each record.
	lengthBytes = 4
)

// topic is a kind of records.
type topic struct {
	feature, command   string
	condition          *status.Declaration // raised when records don't reach the master
	missing, recovered string              // the log's texts for the start and the end of that
	whenFull           string              // the remedy for a full queue
}

var eventTopic = topic{
	feature:   feature,
	command:   command,
	condition: &notCounted,
	missing:   "Cluster-wide frequency rules miss this node's events: ",
	recovered: "Cluster-wide frequency rules get this node's events again.",
	whenFull:  "Restore the connection to the master, or put fewer rules into the group cluster_frequency.",
}

var errBatch = errors.New("malformed batch of sightings")

// batch is the payload of the command. Numbers are big endian:
//
//	8 bytes  id: random, the same when the batch is repeated
//	8 bytes  the worker's clock, in milliseconds since 1970
//	then for each record its length in 4 bytes, and the record
type batch struct {
	id      uint64
	sent    time.Time
	records [][]byte
}

func (b *batch) payload() []byte {
	payload := binary.BigEndian.AppendUint64(nil, b.id)
	payload = binary.BigEndian.AppendUint64(payload, uint64(b.sent.UnixMilli()))
	for _, record := range b.records {
		payload = append(binary.BigEndian.AppendUint32(payload, uint32(len(record))), record...)
	}
	return payload
}

// parseBatch returns a batch whose records share the memory of payload.
func parseBatch(payload []byte) (batch, error) {
	if len(payload) < headerBytes || len(payload) > headerBytes+maxBatchBytes+lengthBytes*maxBatchRecords {
		return batch{}, errBatch
	}
	b := batch{id: binary.BigEndian.Uint64(payload), sent: time.UnixMilli(int64(binary.BigEndian.Uint64(payload[8:])))}
	for rest := payload[headerBytes:]; len(rest) > 0; {
		if len(rest) < lengthBytes || len(b.records) == maxBatchRecords {
			return batch{}, errBatch
		}
		end := lengthBytes + int64(binary.BigEndian.Uint32(rest))
		if end > int64(len(rest)) {
			return batch{}, errBatch
		}
		b.records, rest = append(b.records, rest[lengthBytes:end]), rest[end:]
	}
	return b, nil
}
