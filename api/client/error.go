package client

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Error is the failure of a request, or of some of its items.
type Error struct {
	Status      int // the HTTP status; 200 for failed items
	Code        int // the error number; 0 if the error has none
	Message     string
	Remediation string   // what to do about it, if the node says so
	IDs         []string // the failed items

	Mistake    QueryMistake  // the place of a mistake in a query for alerts; else zero
	RetryAfter time.Duration // how long to wait after exceeding a rate limit; else 0
}

// maxShownIDs is the number of failed items that an error message names.
const maxShownIDs = 10

// Error returns the failed items, the message and the error number or HTTP status.
func (e *Error) Error() string {
	text := e.Message
	if len(e.IDs) > maxShownIDs {
		text = fmt.Sprintf("%s and %d more: %s", strings.Join(e.IDs[:maxShownIDs], ", "), len(e.IDs)-maxShownIDs, text)
	} else if len(e.IDs) > 0 {
		text = strings.Join(e.IDs, ", ") + ": " + text
	}
	if e.Code == 0 {
		return fmt.Sprintf("%s (HTTP %d)", text, e.Status)
	}
	return fmt.Sprintf("%s (error %d)", text, e.Code)
}

// errorOf converts an answer that has a status other than 200.
func errorOf(response *http.Response, body []byte) *Error {
	var p Problem
	_ = json.Unmarshal(body, &p)                                                // a proxy's error page isn't JSON; the status describes it
	seconds, _ := strconv.ParseUint(response.Header.Get("Retry-After"), 10, 16) // 0 without the header
	return &Error{
		Status: response.StatusCode, Code: p.Error, Message: cmp.Or(p.Detail, p.Title, http.StatusText(response.StatusCode)), Remediation: p.Remediation,
		Mistake: p.Mistake, RetryAfter: time.Duration(seconds) * time.Second,
	}
}

// Failure returns an error that wraps an [*Error] for each of an answer's failed items,
// or nil if there are none.
func Failure(items []FailedItem) error {
	errs := make([]error, len(items))
	for i, item := range items {
		e := &Error{Status: http.StatusOK, Code: item.Error.Code, Message: item.Error.Message, Remediation: item.Error.Remediation}
		for _, id := range item.ID {
			if number, ok := id.(float64); ok {
				id = int64(number)
			}
			e.IDs = append(e.IDs, fmt.Sprint(id))
		}
		errs[i] = e
	}
	return errors.Join(errs...)
}
