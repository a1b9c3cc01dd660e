package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
)

// maxReply limits how many bytes of a reply are read. The reply is drained so that the
// connection can be reused.
const maxReply = 64 << 10

func newClient() *http.Client {
	return &http.Client{
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: maxReply},
		// Don't follow redirects: that would turn the POST into a GET and lose the alert.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// checkWebhook validates <hook_url> and <options> for a built-in webhook. They aren't
// validated for a program, which interprets them itself.
func (i *integration) checkWebhook() error {
	if u, err := url.Parse(i.HookURL.Reveal()); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return errors.New("<hook_url> must be a URL that begins with https:// or http://")
	}
	if i.Options != "" && json.Unmarshal([]byte(i.Options.Reveal()), new(map[string]json.RawMessage)) != nil {
		return errors.New("<options> must be a JSON object")
	}
	return nil
}

// post sends one alert to the hook URL. Its errors quote neither the URL's path nor the
// reply's body, which may repeat the request.
func (i *integration) post(ctx context.Context, a *forward.Alert) error {
	body, err := i.payload(a)
	if err != nil {
		return forward.Rejected(fmt.Errorf("encode the alert: %w", err))
	}
	ctx, cancel := context.WithTimeout(ctx, i.Timeout)
	defer cancel()
	var isSent atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteRequest: func(info httptrace.WroteRequestInfo) { isSent.Store(info.Err == nil) }})
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, i.HookURL.Reveal(), bytes.NewReader(body))
	if err != nil {
		return forward.Unavailable(errors.New("<hook_url> is not valid"), 0)
	}
	request.Header.Set("Content-Type", "application/json")
	if i.APIKey != "" {
		request.Header.Set("Authorization", "Bearer "+i.APIKey.Reveal())
	}
	reply, err := i.client.Do(request)
	if err != nil {
		if outer, ok := errors.AsType[*url.Error](err); ok {
			err = outer.Err
		}
		err = errors.New(logging.Quote(forward.Redact(err.Error(), i.secrets)))
		if isSent.Load() {
			return err // allow only limited retries: the server may already have acted on the request
		}
		return forward.Unavailable(err, 0)
	}
	defer reply.Body.Close()
	_, _ = io.CopyN(io.Discard, reply.Body, maxReply) // only the status matters
	return statusError(reply)
}

// statusError converts the HTTP status of a reply to an error. It returns nil for a 2xx
// status.
func statusError(reply *http.Response) error {
	code := reply.StatusCode
	if code >= 200 && code < 300 {
		return nil
	}
	err := fmt.Errorf("the webhook answered %d %s", code, http.StatusText(code))
	switch {
	case code == http.StatusTooManyRequests, code == http.StatusBadGateway, code == http.StatusServiceUnavailable:
		seconds, _ := strconv.ParseInt(reply.Header.Get("Retry-After"), 10, 32)
		return forward.Unavailable(err, time.Duration(seconds)*time.Second)
	case code >= 500, code == http.StatusRequestTimeout:
		return err
	}
	return forward.Rejected(err)
}

// payload returns the request body, which contains the alert or, for Slack, an attachment.
// The JSON members in <options> are merged into that object and override members of the
// same name.
func (i *integration) payload(a *forward.Alert) ([]byte, error) {
	record := []byte(strings.ToValidUTF8(a.Record, "\uFFFD"))
	members := map[string]any{}
	switch {
	case i.Name == "slack":
		members = slackAttachment(a)
	case i.Options == "":
		return record, nil
	default:
		if err := addMembers(members, record); err != nil {
			return nil, err
		}
	}
	if i.Options != "" {
		if err := addMembers(members, []byte(i.Options.Reveal())); err != nil {
			return nil, err
		}
	}
	if i.Name == "slack" {
		return jsontext.Marshal(map[string]any{"attachments": []any{members}})
	}
	return jsontext.Marshal(members)
}

// addMembers copies the members of a JSON object into a map.
func addMembers(to map[string]any, object []byte) error {
	var members map[string]json.RawMessage
	err := json.Unmarshal(object, &members)
	for name, value := range members {
		to[name] = value
	}
	return err
}

// slackText escapes Slack's control characters, so that a log's text can't mention users or
// insert disguised links.
var slackText = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace

// slackAttachment returns the Slack attachment for an alert, with the same JSON members as
// Wazuh's Slack integration.
func slackAttachment(a *forward.Alert) map[string]any {
	root := a.Tree()
	var fields []map[string]string
	add := func(title, value string) {
		fields = append(fields, map[string]string{"title": title, "value": slackText(value)})
	}
	if agent := root.Get("agent"); agent.Exists() {
		add("Agent", "("+agent.Get("id").Text()+") - "+agent.Get("name").Text())
	}
	if device := root.Get("agentless"); device.Exists() {
		add("Agentless Host", device.Get("host").Text())
	}
	add("Location", a.Location)
	add("Rule ID", fmt.Sprintf("%d _(Level %d)_", a.RuleID, a.Level))
	colour := "danger"
	if a.Level <= 4 {
		colour = "good"
	} else if a.Level <= 7 {
		colour = "warning"
	}
	return map[string]any{
		"color": colour, "pretext": "WAZUH Alert", "title": slackText(a.Description),
		"text": slackText(root.Get("full_log").Text()), "fields": fields, "ts": root.Get("id").Text(),
	}
}
