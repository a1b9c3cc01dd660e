package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strconv"
	"strings"

	"testudo/api/client"
	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/lazyregexp"
)

// The names of the measurements of the web UI.
const (
	overviewRow = "the overview"
	addressRow  = "an address's view"
)

var (
	csrfField    = lazyregexp.New(`name="csrf" value="([^"]*)"`)
	continueLink = lazyregexp.New(`href="([^"]*)">Continue the search`)
	alertCount   = lazyregexp.New(`<dt>Alerts</dt> <dd><a [^>]*>([\d,]+)`)
)

// browser loads views of the web UI.
type browser struct {
	url    string
	client *http.Client
}

// measureViews adds the times of the overview, and of the view of an address that is in every block of
// alerts. It loads the overview only once, because a node shares parts of it with later requests.
func (b *searchBench) measureViews(ctx context.Context, run *SearchRun) error {
	web, err := logInToWebUI(ctx, b.node, b.password)
	if err != nil {
		return fmt.Errorf("log in to the web UI: %w", err)
	}
	defer web.client.CloseIdleConnections()
	if err := b.measureUpTo(1, run, overviewRow, func() error { return web.awaitOverview(ctx) }); err != nil {
		return err
	}
	return b.measure(run, addressRow, func() error {
		html, err := web.finish(ctx, "/page/address?ip="+string(appendAddress(nil, countedAddress)))
		if err != nil {
			return err
		}
		want := b.history.counts.address
		shown := alertCount.FindStringSubmatch(html)
		if shown == nil || strings.ReplaceAll(shown[1], ",", "") != strconv.Itoa(want) {
			return fmt.Errorf("it doesn't count %d alerts", want)
		}
		return nil
	})
}

// awaitOverview loads the overview until it has the open alerts and their trend.
func (w *browser) awaitOverview(ctx context.Context) error {
	for {
		html, err := w.load(ctx, http.MethodGet, "/", nil)
		isWhole := strings.Contains(html, "Alerts on each of the last 30 days") && !strings.Contains(html, "The search goes on")
		if err != nil || isWhole {
			return err
		}
	}
}

// finish loads a view, and continues its search until that is done.
func (w *browser) finish(ctx context.Context, path string) (string, error) {
	for {
		html, err := w.load(ctx, http.MethodGet, path, nil)
		next := continueLink.FindStringSubmatch(html)
		if next == nil {
			return html, err
		}
		path = strings.ReplaceAll(next[1], "&amp;", "&")
	}
}

func logInToWebUI(ctx context.Context, n *localcluster.Node, password string) (*browser, error) {
	cfg := client.Config{URL: n.APIURL(), CAFile: n.APICertificate()}
	trust, err := cfg.TLS()
	if err != nil {
		return nil, err
	}
	jar, err := cookiejar.New(nil)
	if err != nil {
		return nil, err
	}
	web := &browser{n.APIURL(), &http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: trust}}}
	form, err := web.load(ctx, http.MethodGet, "/page/signin", nil)
	if err != nil {
		return nil, err
	}
	token := csrfField.FindStringSubmatch(form)
	if token == nil {
		return nil, errors.New("the form has no CSRF token")
	}
	fields := url.Values{"csrf": {token[1]}, "name": {localcluster.APIUser}, "password": {password}, "next": {"/page/find"}}
	_, err = web.load(ctx, http.MethodPost, "/page/signin", fields)
	return web, err
}

func (w *browser) load(ctx context.Context, method, path string, form url.Values) (string, error) {
	r, err := http.NewRequestWithContext(ctx, method, w.url+path, strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	r.Header.Set("Accept", "text/html")
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	response, err := w.client.Do(r)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s %s: status %d", method, path, response.StatusCode)
	}
	html, err := io.ReadAll(response.Body)
	return string(html), err
}
