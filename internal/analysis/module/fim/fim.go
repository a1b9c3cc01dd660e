// Package fim decodes agents' file integrity monitoring (FIM) messages. They report changes
// to files, registry keys and registry values, and the start and end of scans
// (docs/reference/modules.md). It keeps the agent's table of files up to date and prepares the events
// for the rules.
//
// Agents send JSON since version 3.11. Older agents send a file's attributes, joined by
// colons, and leave it to the manager to find out what has changed (legacy.go).
package fim

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/installation/config"
	"testudo/internal/platform/cjson"
)

// The types of events (what happened), and the types of entries (files and registry items).
const (
	added    = "added"
	modified = "modified"
	deleted  = "deleted"

	entryFile     = "file"
	entryRegistry = "registry" // a registry key, from an agent that doesn't report single values
	entryKey      = "registry_key"
	entryValue    = "registry_value"
)

// maxRequest is the size in bytes of the largest database request.
const maxRequest = 65535

// Decoder decodes file integrity messages. It is not safe for concurrent use.
type Decoder struct {
	database module.Database
	settings config.FileIntegrity
	scanEnds map[string]int64 // by agent id: when an old agent's last scan ended; 0 if none has

	document cjson.Document
	fields   event.FIM       // fields of the current event
	buffer   []byte          // scratch space for one text at a time
	texts    strings.Builder // backing store for the method keep
}

// New returns a Decoder.
func New(env module.Env, settings config.FileIntegrity) *Decoder {
	return &Decoder{database: env.Database, settings: settings, scanEnds: make(map[string]int64)}
}

// Fork returns a Decoder with buffers of its own, which shares the state of scans with d.
func (d *Decoder) Fork() *Decoder {
	return &Decoder{database: d.database, settings: d.settings, scanEnds: d.scanEnds}
}

// Decode implements module.Decoder. A change goes on to the rules even if it can't be
// stored.
func (d *Decoder) Decode(ctx context.Context, e *event.Event) (toRules bool, err error) {
	d.fields = event.FIM{}
	if strings.HasPrefix(e.Log, "{") {
		return d.decodeJSON(ctx, e)
	}
	return d.decodeLegacy(ctx, e)
}

// decoders holds the event.Decoder for each kind of change to one type of entry. Rules
// refer to them by name in <decoded_as>.
type decoders struct {
	added, modified, deleted event.Decoder
}

func newDecoders(onAdded, onModified, onDeleted string) *decoders {
	return &decoders{
		added:    event.Decoder{Name: onAdded, Type: module.Type},
		modified: event.Decoder{Name: onModified, Type: module.Type},
		deleted:  event.Decoder{Name: onDeleted, Type: module.Type},
	}
}

var (
	fileDecoders  = newDecoders("syscheck_new_entry", "syscheck_integrity_changed", "syscheck_deleted")
	keyDecoders   = newDecoders("syscheck_registry_key_added", "syscheck_registry_key_modified", "syscheck_registry_key_deleted")
	valueDecoders = newDecoders("syscheck_registry_value_added", "syscheck_registry_value_modified", "syscheck_registry_value_deleted")
)

// decoderFor returns the decoder for the given entry type and event type, or nil if either
// is unknown.
func decoderFor(entryType, eventType string) *event.Decoder {
	var d *decoders
	switch entryType {
	case entryFile, entryRegistry:
		d = fileDecoders
	case entryKey:
		d = keyDecoders
	case entryValue:
		d = valueDecoders
	default:
		return nil
	}
	switch eventType {
	case added:
		return &d.added
	case modified:
		return &d.modified
	case deleted:
		return &d.deleted
	}
	return nil
}

// keep copies text into a string. To save allocations, consecutive strings share one
// buffer; most are short numbers.
func (d *Decoder) keep(text []byte) string {
	const chunk = 1024
	if d.texts.Cap()-d.texts.Len() < len(text) {
		d.texts.Reset()
		d.texts.Grow(max(chunk, len(text)))
	}
	start := d.texts.Len()
	d.texts.Write(text)
	return d.texts.String()[start:]
}

var errLongRequest = errors.New("FIM decoder: Cannot build query: input is too long")

// request builds a database request in d.buffer: "agent NNN syscheck " followed by parts.
func (d *Decoder) request(e *event.Event, parts ...string) []byte {
	d.buffer = appendAll(appendAll(d.buffer[:0], "agent ", e.AgentID, " syscheck "), parts...)
	return d.buffer
}

// post queues a request whose reply isn't needed.
func (d *Decoder) post(ctx context.Context, request []byte) error {
	if len(request) > maxRequest {
		return errLongRequest
	}
	if err := d.database.Post(ctx, string(request)); err != nil {
		return fmt.Errorf("FIM decoder: Cannot communicate with database: %w", err)
	}
	return nil
}

// query returns the reply to a request, without the leading "ok ".
func (d *Decoder) query(ctx context.Context, request []byte) (string, error) {
	if len(request) > maxRequest {
		return "", errLongRequest
	}
	answer, err := d.database.Query(ctx, string(request))
	if err != nil {
		return "", fmt.Errorf("FIM decoder: Cannot get response from database: %w", err)
	}
	status, result, _ := strings.Cut(answer, " ")
	if status != "ok" {
		return "", fmt.Errorf("FIM decoder: Bad response from database: %.128s", result)
	}
	return result, nil
}

func appendAll(dst []byte, parts ...string) []byte {
	for _, part := range parts {
		dst = append(dst, part...)
	}
	return dst
}
