package webui

import (
	"io"
	"net/http"
	"strings"
	"time"
)

const (
	maxExports = 4 // that a node runs at once
	csvType    = "text/csv; charset=utf-8"
)

// isExport reports whether the request asks for a file in place of a view.
func (r *request) isExport() bool { return r.URL.Path == exportPath || r.URL.Query().Has("format") }

// boundedExport returns a download that is refused while too many others are running.
func (h *Handler) boundedExport(send func(http.ResponseWriter) error) content {
	return content{download: func(w http.ResponseWriter) error {
		defer h.exports.Add(-1)
		if h.exports.Add(1) > maxExports {
			return &problem{http.StatusTooManyRequests, "Too many exports are running on this node.",
				"Try again when one has ended, or use another node."}
		}
		return send(w)
	}}
}

// exportName returns a file's name without its suffix, such as "alerts-20260514-093015".
func exportName(noun string) string {
	return strings.ToLower(strings.ReplaceAll(noun, " ", "-")) + time.Now().UTC().Format("-20060102-150405")
}

func setAttachment(w http.ResponseWriter, contentType, name string) {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
}

// exportCSV returns the download of a list. If write fails before its first byte, the user sees the
// error. A later failure aborts the response, so that the browser reports a failed download.
func (h *Handler) exportCSV(r *request, noun string, write func(io.Writer) error) (content, error) {
	if r.URL.Query().Get("format") != "csv" {
		return content{}, badFilter("The format must be csv.")
	}
	return h.boundedExport(func(w http.ResponseWriter) error {
		file := &csvDownload{response: w, name: exportName(noun) + ".csv"}
		err := write(file)
		if err != nil && file.hasBegun {
			panic(http.ErrAbortHandler)
		}
		return err
	}), nil
}

// csvDownload turns a response into a file at its first write.
type csvDownload struct {
	response http.ResponseWriter
	name     string
	hasBegun bool
}

// Write flushes, so that the server doesn't count the time of the next question against the client.
func (d *csvDownload) Write(data []byte) (int, error) {
	if !d.hasBegun {
		d.hasBegun = true
		setAttachment(d.response, csvType, d.name)
	}
	n, err := d.response.Write(data)
	if err != nil {
		return n, err
	}
	return n, http.NewResponseController(d.response).Flush()
}
