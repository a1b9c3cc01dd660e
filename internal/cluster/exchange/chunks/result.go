package chunks

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
)

// Limits on results and their error messages.
const (
	maxErrors    = 100 // error messages per result
	maxErrorText = 512 // bytes per error message
	maxResult    = 1 << 20
	shownErrors  = 5 // error messages per log line
)

// Result is the receiver's report on one uploaded list of chunks.
type Result struct {
	Chunks int      // number of chunks stored
	Errors []string // messages for the chunks that failed; at most maxErrors
	Took   time.Duration
	String string     // ID of the upload that is reported on; sent only between Testudo nodes
	Whole  []agent.ID // agents whose full record the receiver needs; sent only between Testudo nodes
}

// resultJSON is the wire form of a Result (docs/internals/agent-sync.md#agent-info).
type resultJSON struct {
	Chunks  int        `json:"updated_chunks"`
	Errors  []string   `json:"error_messages"`
	Seconds float64    `json:"time_spent"`
	String  string     `json:"string,omitempty"`
	Whole   []agent.ID `json:"whole,omitempty"`
}

// JSON encodes the result in Wazuh's format.
func (r Result) JSON() []byte {
	b := fmt.Appendf(nil, `{"updated_chunks": %d, "error_messages": `, r.Chunks)
	b = jsontext.AppendArray(b, r.Errors, jsontext.AppendASCII)
	b = append(b, `, "time_spent": `...)
	b = strconv.AppendFloat(b, r.Took.Seconds(), 'f', -1, 64)
	if r.String != "" {
		b = append(b, `, "string": `...)
		b = jsontext.AppendASCII(b, r.String)
	}
	for i, id := range r.Whole {
		if i == 0 {
			b = append(b, `, "whole": [`...)
		} else {
			b = append(b, ',')
		}
		b = strconv.AppendInt(b, int64(id), 10)
	}
	if len(r.Whole) > 0 {
		b = append(b, ']')
	}
	return append(b, '}')
}

// ParseResult decodes a peer's result. It rejects a payload larger than 1 MiB.
func ParseResult(payload []byte) (Result, error) {
	if len(payload) > maxResult {
		return Result{}, fmt.Errorf("result of %d bytes", len(payload))
	}
	var in resultJSON
	if err := json.Unmarshal(payload, &in); err != nil {
		return Result{}, fmt.Errorf("result: %w", err)
	}
	in.Errors = in.Errors[:min(len(in.Errors), maxErrors)]
	return Result{
		Chunks: in.Chunks, Errors: in.Errors, Took: time.Duration(in.Seconds * float64(time.Second)), String: in.String, Whole: in.Whole,
	}, nil
}

// All reports whether all n chunks were stored without errors.
func (r Result) All(n int) bool { return r.Chunks >= n && len(r.Errors) == 0 }

// addError records the error message of one chunk, within the limits.
func (r *Result) addError(text string) {
	if len(r.Errors) < maxErrors {
		r.Errors = append(r.Errors, text[:min(len(text), maxErrorText)])
	}
}

// Line returns the log line that summarises a finished synchronisation, and whether to
// log it as an error.
func (r Result) Line(took time.Duration) (line string, bad bool) {
	line = fmt.Sprintf("Finished in %.3fs. Updated %d chunks.", took.Seconds(), r.Chunks)
	if len(r.Errors) == 0 {
		return line, false
	}
	shown := make([]string, 0, shownErrors+1)
	for _, e := range r.Errors[:min(len(r.Errors), shownErrors)] {
		shown = append(shown, "'"+logging.Quote(e)+"'")
	}
	if len(r.Errors) > shownErrors {
		shown = append(shown, "...")
	}
	return line + fmt.Sprintf(" There were %d chunks with errors: [%s]", len(r.Errors), strings.Join(shown, ", ")), true
}
