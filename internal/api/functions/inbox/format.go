package inbox

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/flate"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/statefile"
)

// This file has the formats of the ledger's table and of tickets
// (docs/internals/formats.md#the-table-of-the-inbox).

const (
	headKey   = "1/head" // the 1 is the format's version
	actPrefix = "1/act/"

	maxActBytes = 16 << 20 // of its JSON
	sealBytes   = 12
)

// head holds the table's metadata.
type head struct {
	Secret []byte      `json:"secret"`         // seals tickets
	Saved  time.Time   `json:"saved,omitzero"` // the time of the last commit; only valid right after loading
	Gaps   ledger.Gaps `json:"gaps,omitempty"`
}

func (a *act) key() string { return fmt.Sprintf("%s%019d", actPrefix, a.Serial) }

// pack returns v as deflated JSON, and the size of the JSON.
func pack[T head | act | ticket | []ticket](v *T) (packed []byte, size int) {
	text, _ := json.Marshal(v) // these types can always be encoded
	var out bytes.Buffer
	_ = flate.StatelessDeflate(&out, text, true, nil) // a buffer never fails
	return out.Bytes(), len(text)
}

// unpacker reverses pack. It reuses its reader, which is larger than most records.
type unpacker struct{ in io.Reader }

func unpack[T head | act | ticket | []ticket](u *unpacker, packed []byte, into *T) (size int, err error) {
	if old, ok := u.in.(flate.Resetter); !ok {
		u.in = flate.NewReader(bytes.NewReader(packed))
	} else if err := old.Reset(bytes.NewReader(packed), nil); err != nil {
		return 0, err
	}
	text, err := io.ReadAll(io.LimitReader(u.in, maxActBytes))
	if err != nil {
		return 0, err
	}
	return len(text), json.Unmarshal(text, into)
}

// unpackers lets the checks of all records share a few readers.
var unpackers = sync.Pool{New: func() any { return new(unpacker) }}

func checkRecord(key string, value []byte) (err error) {
	u := unpackers.Get().(*unpacker)
	defer unpackers.Put(u)
	switch {
	case key == headKey:
		_, err = unpack(u, value, new(head))
	case strings.HasPrefix(key, actPrefix):
		_, err = unpack(u, value, new(act))
	default:
		err = statefile.ErrTooNew
	}
	return err
}

// decodeTable returns the acts in their order. The records must have passed checkRecord.
func decodeTable(records ledger.Records) (h head, acts []*act) {
	var u unpacker
	for _, key := range sorted.Keys(records) {
		if key == headKey {
			_, _ = unpack(&u, records[key], &h)
			continue
		}
		a := new(act)
		a.size, _ = unpack(&u, records[key], a)
		acts = append(acts, a)
	}
	return h, acts
}

// ticket is a signed selection: a Sight that the master has sealed, so that a user can't close
// alerts in advance.
type ticket struct {
	Sight
	Serial int64 `json:"serial,omitempty"` // of the group's latest act
}

var errTicket = errors.New("it is damaged, or from another cluster; list the groups again")

func (h *head) sum(packed []byte) []byte {
	mac := hmac.New(sha256.New, h.Secret)
	mac.Write(packed)
	return mac.Sum(nil)[:sealBytes]
}

// The prefixes of a ticket for one group, and of a bundle, which is a ticket for several groups. The
// digit is the format's version.
const (
	ticketPrefix = "t1."
	bundlePrefix = "t2."
)

// IsTicket reports whether text begins like a ticket.
func IsTicket(text string) bool {
	return strings.HasPrefix(text, ticketPrefix) || strings.HasPrefix(text, bundlePrefix)
}

// seal returns one text that stands for one or more tickets.
func (h *head) seal(tickets ...ticket) string {
	var packed []byte
	prefix := bundlePrefix
	if len(tickets) == 1 {
		prefix = ticketPrefix
		packed, _ = pack(&tickets[0])
	} else {
		packed, _ = pack(&tickets)
	}
	return prefix + base64.RawURLEncoding.EncodeToString(slices.Concat(h.sum(packed), packed))
}

// unseal reverses seal. size is that of the tickets' JSON.
func (h *head) unseal(u *unpacker, text string) (tickets []ticket, size int, err error) {
	encoded, isBundle := strings.CutPrefix(text, bundlePrefix)
	sealed, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(encoded, ticketPrefix))
	if err != nil || len(sealed) < sealBytes {
		return nil, 0, errTicket
	}
	sum, packed := sealed[:sealBytes], sealed[sealBytes:]
	if !hmac.Equal(sum, h.sum(packed)) {
		return nil, 0, errTicket
	}
	if isBundle {
		size, err = unpack(u, packed, &tickets)
		return tickets, size, err
	}
	tickets = make([]ticket, 1)
	size, err = unpack(u, packed, &tickets[0])
	return tickets, size, err
}
