package haproxy

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/fault"
)

// plainText is a request's body or an answer that isn't JSON.
type plainText string

// setHardStop saves hard-stop-after, without a reload. It edits the configuration's text,
// because the API would write all options of a structured section anew, some in forms that an
// older HAProxy can't read.
func (c *client) setHardStop(ctx context.Context, d time.Duration) (err error) {
	var text plainText
	if c.major == 2 {
		err = c.read(ctx, "configuration/raw", (*string)(&text))
	} else {
		err = c.call(ctx, http.MethodGet, "configuration/raw", nil, &text)
	}
	if err != nil {
		return err
	}
	changed, ok := withHardStop(string(text), d)
	if !ok {
		return problem{fault.ProxyResponse, errors.New("its configuration has no section global"), checkProxy}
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

// readDefaults returns the name of the section defaults that a new section would inherit
// without naming it, or "". The API gives all other sections a "from", and HAProxy objects to
// a mix of both ways.
func (c *client) readDefaults(ctx context.Context) (name string, _ error) {
	path := "configuration/defaults"
	if c.major == 2 {
		path = "configuration/named_defaults"
	}
	var sections []struct{ Name string }
	if err := c.read(ctx, path, &sections); err != nil && statusOf(err) != http.StatusNotFound { // before 2.7, the API knows no names
		return "", err
	}
	for _, s := range sections {
		name = max(name, s.Name) // the API writes them in this order, before all frontends and backends
	}
	return name, nil
}
