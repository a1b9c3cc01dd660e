package feedsync

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/config"
	"testudo/internal/platform/download"
	"testudo/internal/platform/download/weburl"
)

const (
	maxParts = 200 // files of one release
	// maxListing bounds the bytes of a document that a lister reads. Amazon's list of extras had 1.6 MB in 2023,
	// and grows with each topic.
	maxListing = 32 << 20
)

// A lister returns the files that together form the feed of one release. It may read small documents
// that name them.
type lister func(release feed.Name, read linkReader) ([]part, error)

// A linkReader downloads a small document.
type linkReader func(link string) ([]byte, error)

// part is one file of a release.
type part struct {
	// link is a path below the publisher's directory, or a URL that one of its documents names.
	link string
	// alternative, if set, is the link to try if the server lacks link.
	alternative string
	// stream is set if the file has only the advisories of this stream; see feed.InStream. The release
	// is then updated even if the file fails.
	stream string
	// err says why the file's link is unknown.
	err error
}

// follow returns the origin of a link. It has the server, login and query of o. A mirror's documents
// may still name the publisher's server; the link's path then counts from the mirror's directory.
func (o origin) follow(link string) (origin, error) {
	directory, err := url.Parse(o.url.Reveal())
	if err != nil {
		return origin{}, weburl.ErrInvalid
	}
	target, err := url.Parse(link)
	if err != nil {
		return origin{}, errors.New("the server names an invalid URL") // the error would quote it
	}
	if weburl.Server(link) != o.server() {
		target = directory.JoinPath(target.EscapedPath()) //nolint:gosec // a link may name any path of this server
	}
	target.User = directory.User
	target.RawQuery = cmp.Or(target.RawQuery, directory.RawQuery)
	o.url = config.Secret(target.String())
	return o, nil
}

// listParts returns the files of the origin's release.
func (a *attempt) listParts(ctx context.Context, outage *outage) ([]part, error) {
	parts, err := a.list(a.origin.release, func(link string) ([]byte, error) {
		document, err := a.origin.follow(link)
		if err != nil {
			return nil, err
		}
		if err := outage.err(); err != nil {
			return nil, err
		}
		var text bytes.Buffer
		client := download.Client{Transport: a.Transport, MaxBytes: maxListing, Timeout: downloadTime}
		_, err = a.get(ctx, client, document, download.Version{}, &text)
		outage.note(err, true)
		return text.Bytes(), err
	})
	if len(parts) > maxParts {
		return nil, fmt.Errorf("%s lists more than %d files", a.origin.server(), maxParts)
	}
	return parts, err
}

// fetchParts downloads the files of the origin's release. It fails if one fails that isn't a stream.
func (a *attempt) fetchParts(ctx context.Context) (fetched, error) {
	var outage outage
	parts, err := a.listParts(ctx, &outage)
	if err != nil {
		return fetched{}, err
	}
	h, unchanged, err := a.fetchChanged(ctx, parts, a.last.Parts, &outage)
	if err != nil {
		return fetched{}, err
	}
	hasNew := slices.ContainsFunc(h.inputs, func(input feed.Input) bool { return input.Err == nil && !unchanged[input.Path] })
	h.isUnchanged = !hasNew && maps.Equal(h.parts, a.last.Parts)
	if h.isUnchanged || len(unchanged) == 0 {
		return h, nil
	}
	h, _, err = a.fetchChanged(ctx, parts, nil, &outage) // the compiler needs all of them
	return h, err
}

// fetchChanged downloads the parts that lack the known validators, and returns the paths of the others.
func (a *attempt) fetchChanged(
	ctx context.Context, parts []part, known map[string]download.Version, outage *outage,
) (fetched, map[string]bool, error) {
	h := fetched{parts: map[string]download.Version{}}
	unchanged := map[string]bool{}
	for i, p := range parts {
		name := path.Join(a.dir, strconv.Itoa(i))
		var source origin
		var result download.Result
		err := cmp.Or(p.err, outage.err())
		if err == nil {
			source, result, err = a.fetchPart(ctx, p, name, known)
			outage.note(err, true)
		}

		switch {
		case err != nil && p.stream == "":
			return fetched{}, nil, err
		case err != nil:
			h.parts[p.stream] = download.Version{} // so that the next attempt knows of the failure
		default:
			h.parts[source.hash()] = result.Version
		}
		if result.IsUnchanged {
			unchanged[a.Store.path(name)] = true
		}
		label := cmp.Or(p.stream, a.origin.subject()) + " of " + a.origin.server()
		h.inputs = append(h.inputs, feed.Input{Path: a.Store.path(name), Label: label, Release: a.origin.release, Part: p.stream, Err: err})
	}
	return h, unchanged, nil
}

// fetchPart downloads one part into the file name, and returns the origin that it has asked last.
func (a *attempt) fetchPart(ctx context.Context, p part, name string, known map[string]download.Version) (origin, download.Result, error) {
	source, err := a.origin.follow(p.link)
	if err != nil {
		return source, download.Result{}, err
	}
	result, err := a.fetch(ctx, source, name, known[source.hash()])
	refusal, isRefused := errors.AsType[*download.StatusError](err)
	isMissing := isRefused && (refusal.Code == http.StatusNotFound || refusal.Code == http.StatusForbidden) // a bucket answers 403
	if isMissing && p.alternative != "" {
		return a.fetchPart(ctx, part{link: p.alternative}, name, known)
	}
	return source, result, err
}
