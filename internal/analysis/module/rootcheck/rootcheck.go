// Package rootcheck decodes the findings of an agent's search for rootkits and policy
// violations (docs/reference/modules.md#rootcheck).
package rootcheck

import (
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
)

// maxRequest is the length in bytes at which a database request is truncated. It must equal
// Wazuh's limit, or a long finding wouldn't match the row that Wazuh has stored for it.
const maxRequest = 6143

// Decoder implements module.Decoder.
type Decoder struct {
	db      module.Database
	info    event.Decoder
	started string // differs from one start of the node to the next
}

// New returns a Decoder.
func New(env module.Env) *Decoder {
	return &Decoder{db: env.Database, info: event.Decoder{Name: "rootcheck", Type: module.Type}, started: rand.Text()}
}

// Decode stores a finding and sets the fields "title" and "file". If the database can't
// be reached, the finding counts as new, so that its alert isn't lost.
func (d *Decoder) Decode(ctx context.Context, e *event.Event) (toRules bool, err error) {
	request := "agent " + e.AgentID + " rootcheck save " + strconv.FormatInt(e.Received.Unix(), 10) + " " + e.Log
	isReplay := e.Settle("attempt", d.started) != d.started
	answer, err := d.db.Query(ctx, e.Shorten(request, maxRequest, event.CutValue))
	_, e.FirstSeen = e.SettleFound("new", "", answer == "ok 2" || err != nil || isReplay && d.storedAtArrival(ctx, e))
	e.Decoder = &d.info
	if title, ok := titleOf(e.Log); ok {
		e.Dynamic = append(e.Dynamic, event.DynamicField{Name: "title", Value: title})
	}
	if file, ok := fileOf(e.Log); ok {
		e.Dynamic = append(e.Dynamic, event.DynamicField{Name: "file", Value: file})
	}
	switch {
	case err != nil:
		return true, fmt.Errorf("store the finding: %w", err)
	case !strings.HasPrefix(answer, "ok"):
		return true, fmt.Errorf("store the finding: the database answered %q", answer)
	}
	return true, nil
}

// storedAtArrival reports whether the agent has a finding that was new in the second of e's
// arrival. It stands in for the database's first answer, if a crash has lost that.
func (d *Decoder) storedAtArrival(ctx context.Context, e *event.Event) bool {
	answer, _ := d.db.Query(ctx, fmt.Sprintf("agent %s sql SELECT id FROM pm_event WHERE date_first = %d LIMIT 1", e.AgentID, e.Received.Unix()))
	return answer != "ok []"
}

// titleOf returns the first sentence of a finding, without its file name and its
// references to benchmarks.
func titleOf(finding string) (title string, ok bool) {
	title, _, found := strings.Cut(finding, " {")
	if found && title == "" {
		return "", false
	}
	if before, after, found := strings.Cut(title, "System Audit: "); found && !strings.Contains(before, " - ") {
		title = after
	}
	if end := strings.Index(title, ". "); end >= 0 {
		title = title[:end+1]
	}
	if start := quotedFile(title); start >= 0 {
		if _, rest, found := strings.Cut(title[start:], "' "); found {
			title = title[:start-1] + rest
		}
	}
	return title, true
}

// fileOf returns the file that a finding names, as "File: NAME." or "file 'NAME'".
func fileOf(finding string) (file string, ok bool) {
	if _, rest, found := strings.Cut(finding, "File: "); found {
		return upTo(rest, ".")
	}
	if start := quotedFile(finding); start >= 0 {
		return upTo(finding[start:], "'")
	}
	return "", false
}

// quotedFile returns the index after "File '" or "file '", or -1.
func quotedFile(text string) int {
	for _, mark := range []string{"File '", "file '"} {
		if i := strings.Index(text, mark); i >= 0 {
			return i + len(mark)
		}
	}
	return -1
}

// upTo returns the text before the first mark that is followed by a space or ends the text.
func upTo(text, mark string) (string, bool) {
	if before, _, found := strings.Cut(text, mark+" "); found {
		return before, true
	}
	return strings.CutSuffix(text, mark)
}
