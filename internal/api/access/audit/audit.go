// Package audit writes the audit log of the HTTP API: one line of JSON for each change
// and each refusal (docs/reference/api.md#the-audit-log).
package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/netip"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// ArchiveDir is the directory for the API's rotated logs, relative to the node's home
// directory.
const ArchiveDir = "logs/api"

// Maximum lengths of an entry's texts; longer ones are truncated.
const (
	maxName          = 256
	maxObject        = 16 << 10
	maxRefusedObject = 256
)

// Entry is one change or refusal. It must not contain passwords, tokens or keys.
type Entry struct {
	User    string     `json:"user,omitempty"` // empty if the caller is unknown
	Address netip.Addr `json:"address,omitzero"`
	Via     string     `json:"via,omitempty"`    // the joined worker that has passed the request on, and has stated Address
	Action  string     `json:"action,omitempty"` // what was tried, such as "DELETE /agents"
	Object  string     `json:"object,omitempty"` // the target of the action
	Status  int        `json:"status,omitempty"` // the HTTP status of the answer
	Code    int        `json:"code,omitempty"`   // the error number, or 0
}

// line is the JSON record that is written to the audit file for an Entry.
type line struct {
	Time string `json:"time"`
	Entry
	Omitted int `json:"omitted,omitempty"` // in a summary line, the number of refusals that weren't logged
}

// Config holds the arguments of Open.
type Config struct {
	Home string
	Log  *slog.Logger // receives write errors
}

// Log is an open audit log. It is safe for concurrent use. A nil *Log records nothing.
type Log struct {
	file    *logging.Log
	log     *slog.Logger
	failing logging.Recurring
	flood   flood
}

// Open opens the audit log of a home. The caller must call Run and Close.
func Open(cfg Config) (*Log, error) {
	file, err := logging.Open(logging.Options{
		Path: filepath.Join(cfg.Home, layout.AuditLog), Archive: filepath.Join(cfg.Home, ArchiveDir),
		Mode: 0o640, Report: cfg.Log,
	})
	if err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	return &Log{file: file, log: cfg.Log}, nil
}

// Record writes e to the file before it returns. If unauthenticated callers cause too many
// refusals, Record only counts them, and Run writes their number once a minute.
func (l *Log) Record(e Entry) {
	if l == nil {
		return
	}
	objectLimit := maxObject
	if e.canFlood() {
		if !l.flood.admit(e) {
			return
		}
		objectLimit = maxRefusedObject
	}
	e.User, e.Action, e.Object = cut(e.User, maxName), cut(e.Action, maxName), cut(e.Object, objectLimit)
	l.write(line{Entry: e})
}

// Run rotates the file at midnight and periodically logs how many refusals the rate limit
// has suppressed, until ctx ends.
func (l *Log) Run(ctx context.Context) error {
	var rotation sync.WaitGroup
	defer rotation.Wait()
	rotation.Go(func() { _ = l.file.Run(ctx) }) // it logs its errors and returns nil
	tick := time.NewTicker(floodWindow)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			l.writeOmitted()
		case <-ctx.Done():
			return nil
		}
	}
}

// Close writes a summary of the refusals that weren't logged individually, and closes the
// file.
func (l *Log) Close() error {
	if l == nil {
		return nil
	}
	l.writeOmitted()
	return l.file.Close()
}

func (l *Log) writeOmitted() {
	for _, summary := range l.flood.reset() {
		l.write(summary)
	}
}

func (l *Log) write(entry line) {
	entry.Time = time.Now().UTC().Format("2006-01-02T15:04:05.000Z")
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(entry)
	if err == nil {
		err = l.file.WriteLines(text.Bytes())
	}
	if err != nil {
		l.failing.Fail(l.log, slog.LevelError, "Can't write "+layout.AuditLog+"; its lines go to standard error. Check the disk.", slog.Any("error", err))
		return
	}
	l.failing.Recovered(l.log, "Writing "+layout.AuditLog+" works again.")
}

func cut(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "…"
}
