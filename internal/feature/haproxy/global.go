package haproxy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lazyregexp"
)

// plainText is a request's body or an answer that isn't JSON.
type plainText string

// readText returns the configuration as a file.
func (c *client) readText(ctx context.Context, query string) (text string, err error) {
	if c.major == 2 {
		err = c.read(ctx, "configuration/raw"+query, &text)
	} else {
		err = c.call(ctx, http.MethodGet, "configuration/raw"+query, nil, (*plainText)(&text))
	}
	return text, err
}

// setHardStop saves hard-stop-after, without a reload. It edits the configuration's text,
// because the API would write all options of a structured section anew, some in forms that an
// older HAProxy can't read.
func (c *client) setHardStop(ctx context.Context, d time.Duration) error {
	text, err := c.readText(ctx, "")
	if err != nil {
		return err
	}
	changed, ok := withHardStop(text, d)
	if !ok {
		return problem{errcode.ProxyResponse, errors.New("its configuration has no section global"), checkProxy}
	}
	if err := c.call(ctx, http.MethodPost, fmt.Sprint("configuration/raw?skip_reload=true&version=", c.version), plainText(changed), nil); err != nil {
		return err
	}
	c.version++
	return nil
}

// withHardStop replaces hard-stop-after in a configuration. ok is false if there is no section
// global.
func withHardStop(text string, d time.Duration) (_ string, ok bool) {
	begins := func(keyword string) func(string) bool {
		return func(line string) bool {
			line, _, _ = strings.Cut(line, "#")
			words := strings.Fields(line)
			return len(words) > 0 && words[0] == keyword
		}
	}
	lines := slices.DeleteFunc(strings.Split(text, "\n"), begins("hard-stop-after"))
	i := slices.IndexFunc(lines, begins("global"))
	return strings.Join(slices.Insert(lines, i+1, fmt.Sprintf("  hard-stop-after %dms", d.Milliseconds())), "\n"), i >= 0
}

var (
	proxyHeader    = lazyregexp.New(`(?m)^[ \t]*(?:frontend|backend|listen)[ \t]+\S+([ \t]+from[ \t])?`)
	defaultsHeader = lazyregexp.New(`(?m)^[ \t]*defaults[ \t]+([^\s#]+)`)
)

// defaultsToName returns the section defaults that a new section of a configuration must name
// with "from", or "". HAProxy objects if some sections name it and others inherit it silently.
func defaultsToName(text string) string {
	proxies, defaults := proxyHeader.FindAllStringSubmatch(text, -1), defaultsHeader.FindAllStringSubmatch(text, -1)
	if proxies == nil || defaults == nil || slices.ContainsFunc(proxies, func(m []string) bool { return m[1] == "" }) {
		return ""
	}
	return defaults[len(defaults)-1][1]
}

// inherit adds "from" to the section that e creates, if the other sections have it. Only the
// transaction's text shows whether the API has added "from" to them. If that text can't be read,
// inherit leaves e unchanged, and HAProxy only prints a warning.
func (c *client) inherit(ctx context.Context, transaction string, e edit) edit {
	if e.path != backendsPath && e.path != frontendsPath {
		return e
	}
	text, _ := c.readText(ctx, "?transaction_id="+url.QueryEscape(transaction))
	if name := defaultsToName(text); name != "" {
		body := maps.Clone(e.body.(object))
		body["from"], e.body = name, body
	}
	return e
}
