package feedsync

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/config"
	"testudo/internal/platform/download"
	"testudo/internal/platform/download/weburl"
	"testudo/internal/platform/lifecycle"
)

const monthPause = time.Second // between two requests to Microsoft

// fetchMonths downloads Microsoft's index, its changed months, and the months that it may have left out.
func (a *attempt) fetchMonths(ctx context.Context) fetched {
	index, indexInput := a.fetchIndex(ctx)
	h := fetched{inputs: []feed.Input{indexInput}, parts: map[string]download.Version{}}
	var outage outage
	outage.note(indexInput.Err, true)
	installed, _ := a.previous.Info(feed.Name(feed.Windows))
	current := installed
	if a.force {
		current = feed.Info{}
	}

	changed := feed.ChangedMonths(index, current)
	months := slices.Concat(feed.UnlistedMonths(index, current, time.Now()), changed)
	slices.Reverse(months) // the latest updates matter most
	for i, month := range months {
		isListed := i < len(changed)
		isExpected := isListed || installed.HasMonth(month.ID)
		source := a.origin.month(month)
		name := path.Join(a.dir, month.ID)
		input := feed.Input{Path: a.Store.path(name), Label: month.ID + " of " + source.server(), Part: month.ID, Err: outage.err()}
		var result download.Result
		if input.Err == nil {
			result, input.Err = a.fetchMonth(ctx, source, name, isListed)
			outage.note(input.Err, isExpected)
		}
		if input.Err == nil && !isListed {
			h.parts[source.hash()] = result.Version
		}
		if !isExpected {
			h.guessed = append(h.guessed, month.ID)
		}
		if !result.IsUnchanged && (input.Err == nil || isExpected) {
			h.inputs = append(h.inputs, input)
		}
	}
	hasOnlyIndex := len(h.inputs) == 1 && indexInput.Err == nil
	isInstalledInFull := installed.Digest != "" && len(installed.Held) == 0
	h.isUnchanged = hasOnlyIndex && isInstalledInFull
	return h
}

// fetchIndex returns no months if the index fails. It is downloaded each time, because it is small, and
// tells which months to ask for directly.
func (a *attempt) fetchIndex(ctx context.Context) ([]feed.Month, feed.Input) {
	name := path.Join(a.dir, feed.IndexPart)
	input := feed.Input{Path: a.Store.path(name), Label: "the index of " + a.origin.server(), Part: feed.IndexPart}
	if _, input.Err = a.fetch(ctx, a.origin, name, download.Version{}); input.Err != nil {
		return nil, input
	}
	file, err := a.Store.home.Open(name)
	if err != nil {
		input.Err = err
		return nil, input
	}
	defer file.Close()
	var index []feed.Month
	index, input.Err = feed.ParseIndex(file)
	return index, input
}

// fetchMonth downloads a document. Only the server knows whether a month outside the index has changed.
func (a *attempt) fetchMonth(ctx context.Context, source origin, name string, isListed bool) (download.Result, error) {
	if source.isPublisher && !lifecycle.Sleep(ctx, monthPause) {
		return download.Result{}, ctx.Err()
	}
	var known download.Version
	if !isListed {
		known = a.last.Parts[source.hash()]
	}
	return a.fetch(ctx, source, name, known)
}

// outage tells a server that is down or overloaded from one with some bad files, so that an attempt
// doesn't wait for each file in turn.
type outage struct {
	failures int // in a row
	last     error
}

// note counts the outcome of a request. If the file is known to exist, most statuses are about it alone.
func (o *outage) note(err error, exists bool) {
	refusal, isStatus := errors.AsType[*download.StatusError](err)
	isOverloaded := isStatus && (refusal.Code == http.StatusTooManyRequests || refusal.RetryAfter > 0)
	isOfFile := isStatus && !isOverloaded && (exists || refusal.Code < http.StatusInternalServerError)
	if err == nil || isOfFile {
		o.failures = 0
		return
	}
	o.failures++
	o.last = err
}

// err returns nil if the next request is worth a try.
func (o *outage) err() error {
	const maxFailures = 5
	if o.failures < maxFailures {
		return nil
	}
	return fmt.Errorf("not asked for, after %d failures in a row: %w", o.failures, o.last)
}

// month returns the origin of a monthly document. It has the server, login and query of the index. A
// mirror's index may still name Microsoft's server; the document is then cvrf/ID beside the index.
func (o origin) month(m feed.Month) origin {
	index, err := url.Parse(o.url.Reveal())
	if err != nil {
		return o // its download reports that
	}
	document, err := index.Parse(m.URL)
	if err != nil || m.URL == "" || weburl.Server(document.String()) != o.server() {
		document = index.JoinPath("..", "cvrf", m.ID) //nolint:gosec // the index keeps only IDs that name a month
	}
	document.User = index.User
	if document.RawQuery == "" {
		document.RawQuery = index.RawQuery
	}
	o.url = config.Secret(document.String())
	o.isMonth = true
	return o
}
