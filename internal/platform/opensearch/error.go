package opensearch

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"syscall"

	"testudo/internal/platform/certdate"
)

// Error is the server's refusal of a request, or of one item of a bulk request.
type Error struct {
	Status   int    `json:"-"`
	Type     string `json:"type"` // such as "mapper_parsing_exception"; empty if a proxy has answered
	Reason   string `json:"reason"`
	CausedBy *Error `json:"caused_by"`
}

// Error returns one line of bounded length, because a reason can quote a document.
func (e *Error) Error() string {
	text := fmt.Sprintf("%d %s", e.Status, http.StatusText(e.Status))
	if e.Type != "" {
		text = fmt.Sprintf("%d %.64s", e.Status, strings.Join(strings.Fields(e.Type), " "))
	}
	if e.Reason != "" {
		text += fmt.Sprintf(": %.300q", e.Reasons())
	}
	return text
}

// Reasons returns the reason, followed by those of its causes.
func (e *Error) Reasons() string {
	if e.CausedBy == nil {
		return e.Reason
	}
	return e.Reason + ": " + e.CausedBy.Reasons()
}

// IsShardLimit reports whether an index couldn't be created because of the limit of shards.
// The type of this error depends on the node that answers.
func (e *Error) IsShardLimit() bool {
	return strings.HasPrefix(e.Reason, "Validation Failed") && strings.Contains(e.Reason, "shards")
}

// IsAboutDocument reports whether the index's mapping doesn't accept the document. Sending
// the same document again won't help then.
func (e *Error) IsAboutDocument() bool {
	switch e.Type {
	case "mapper_parsing_exception", "document_parsing_exception", "strict_dynamic_mapping_exception", "illegal_argument_exception",
		"parse_exception": // from a pipeline
		return e.Status == http.StatusBadRequest && !e.IsShardLimit()
	}
	return false
}

func answerError(status int, body []byte) *Error {
	answer := struct{ Error *Error }{&Error{}}
	if json.Unmarshal(body, &answer) != nil || answer.Error == nil {
		answer.Error = &Error{Reason: strings.TrimSpace(string(body))}
	}
	answer.Error.Status = status
	return answer.Error
}

// StatusOf returns the status of the *Error in err, or 0 if there is none.
func StatusOf(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Status
	}
	return 0
}

// Remedy returns a sentence that tells an operator what to do about an error of a Client.
func Remedy(err error) string {
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return "Make the file readable for the node's account, or name a copy of it in the settings of the indexer."
	}
	if certdate.IsAtFault(err) {
		return certdate.Remedy
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "Name the indexer's certificate authority in indexer.ca_files, and use a host name that its certificate lists."
	}
	e, ok := errors.AsType[*Error](err)
	switch text := err.Error(); { // net/http has no types for these errors
	case !ok && strings.Contains(text, "malformed HTTP"), !ok && strings.Contains(text, "not look like a TLS handshake"):
		return "Correct the scheme or the port in indexer.hosts: the indexer's HTTP port is usually 9200, not 9300."
	case errors.Is(err, http.ErrSchemeMismatch):
		return "This port has no TLS: write http:// in indexer.hosts, or turn on TLS at the indexer."
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE), ok && e.Type == "" && strings.Contains(e.Reason, "HTTPS"):
		return "If that repeats, check indexer.hosts: an indexer with TLS needs https://, and its HTTP port is usually 9200."
	case !ok:
		return "Check that the indexer runs, and that indexer.hosts and the login are right."
	case e.IsShardLimit():
		return "Delete old indices or raise cluster.max_shards_per_node; indexer.period: month needs fewer shards."
	case e.Type == "cluster_block_exception" && e.Status == http.StatusTooManyRequests:
		return "Free disk space on the indexer, for example by deleting old indices."
	case e.Type == "cluster_block_exception":
		return "Remove the block from the index or the cluster."
	case strings.Contains(e.Reasons(), "fielddata=true"):
		return "An index has text where searches need keywords; 'testudo alerts test indexer' names it."
	case e.Type == "index_closed_exception":
		return "Open the index."
	case e.Type == "index_not_found_exception":
		return "Allow action.auto_create_index for the index, or create it."
	case e.Status == http.StatusRequestEntityTooLarge:
		return "Raise http.max_content_length of the indexer, or the limit of the proxy before it."
	case e.Status == http.StatusUnauthorized:
		return "The indexer refuses the login: check indexer.username, and the password in indexer.password_file or $INDEXER_PASSWORD."
	case e.Status == http.StatusForbidden:
		return "Give the node's user the permission that the indexer names."
	}
	return "Look at the indexer's health and log."
}
