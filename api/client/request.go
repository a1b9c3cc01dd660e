package client

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"
)

// request is what a generated method passes on.
type request struct {
	method      string
	path        string   // a template, such as "/agents/{agent_id}/key"
	pathValues  []string // in the order of the template
	params      any      // nil, or a pointer to a struct whose fields have a tag "query"
	contentType string
	body        any // []byte for a text, or a value to encode as JSON
}

// call sends a request and decodes its JSON answer.
func call[Answer any](ctx context.Context, c *Client, r request) (*Answer, error) {
	answer := new(Answer)
	if err := c.fetch(ctx, r, answer); err != nil {
		return nil, err
	}
	return answer, nil
}

// fetch sends a request and decodes its answer. It is apart from call so that Go compiles it only once.
func (c *Client) fetch(ctx context.Context, r request, answer any) error {
	body, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, answer); err != nil {
		return fmt.Errorf("decode the answer to %s %s: %w", r.method, r.path, err)
	}
	return nil
}

// send sends a request and returns the body of its answer.
func (c *Client) send(ctx context.Context, r request) ([]byte, error) {
	target, err := fillPath(r.path, r.pathValues)
	if err != nil {
		return nil, err
	}
	query, err := encodeQuery(r.params)
	if err != nil {
		return nil, err
	}
	if query != "" {
		target += "?" + query
	}
	body, isText := r.body.([]byte)
	if !isText && r.body != nil {
		if body, err = json.Marshal(r.body); err != nil {
			return nil, fmt.Errorf("encode the body: %w", err)
		}
	}
	return c.Do(ctx, r.method, target, r.contentType, body)
}

// fillPath puts the values into a path template. It refuses values that would select
// another operation: without its last segment, "remove from this group" becomes "remove
// from all groups".
func fillPath(template string, values []string) (string, error) {
	segments := strings.Split(template, "/")
	for i, segment := range segments {
		if !strings.HasPrefix(segment, "{") {
			continue
		}
		value := values[0]
		if value == "" || value == "." || value == ".." || strings.Contains(value, "/") {
			return "", fmt.Errorf("%q isn't a valid %s", value, strings.Trim(segment, "{}"))
		}
		segments[i], values = url.PathEscape(value), values[1:]
	}
	return strings.Join(segments, "/"), nil
}

// encodeQuery encodes the fields of params that aren't zero. It refuses a list that is
// empty but not nil: the node would take it for absent, which often means "all".
func encodeQuery(params any) (string, error) {
	fields := reflect.Indirect(reflect.ValueOf(params))
	if !fields.IsValid() {
		return "", nil
	}
	query := url.Values{}
	for field, value := range fields.Fields() {
		if value.IsZero() {
			continue
		}
		name := field.Tag.Get("query")
		if value.Kind() != reflect.Slice {
			query.Set(name, fmt.Sprint(reflect.Indirect(value)))
			continue
		}
		items := make([]string, value.Len())
		for i := range items {
			items[i] = fmt.Sprint(value.Index(i))
		}
		if len(items) == 0 || slices.Contains(items, "") {
			return "", fmt.Errorf("%s is empty or has an empty item; use nil to leave it out", name)
		}
		query.Set(name, strings.Join(items, ","))
	}
	return query.Encode(), nil
}
