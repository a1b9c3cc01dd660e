package apiclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"testudo/api/client"
	"testudo/internal/api/functions/searchapi"
)

// Alerts is like [ctl.Client.Alerts], but a refusal is a *client.Error.
func (c Cluster) Alerts(ctx context.Context, r searchapi.Request) (*searchapi.Answer, error) {
	path := "/alerts/" + string(r.Operation)
	switch r.Operation {
	case searchapi.List:
		path = "/alerts"
	case searchapi.Get:
		path = "/alerts/" + url.PathEscape(r.Reference)
	default:
	}
	query := url.Values{}
	for name, value := range map[string]string{
		"query":  r.Query,
		"since":  r.Since,
		"until":  r.Until,
		"state":  string(r.State),
		"cursor": r.Cursor,
		"now":    r.Now,
		"fields": strings.Join(r.Fields, ","),
	} {
		if value != "" {
			query.Set(name, value)
		}
	}
	for name, value := range map[string]int{"limit": r.Limit, "intervals": r.Intervals, "wait": r.Wait} {
		if value != 0 {
			query.Set(name, strconv.Itoa(value))
		}
	}
	flags := map[string]bool{"archives": r.Archives, "progress": r.Progress, "wait_for_complete": r.Operation == searchapi.Get}
	for name, value := range flags {
		if value {
			query.Set(name, "true")
		}
	}
	body, err := c.API.Do(ctx, http.MethodGet, path+"?"+query.Encode(), "", nil)
	refusal, isRefused := errors.AsType[*client.Error](err)
	switch {
	case isRefused && refusal.Status == http.StatusNotFound && strings.HasPrefix(refusal.Message, "404"):
		return nil, fmt.Errorf("the node runs Wazuh or a Testudo before 0.3, whose API has no alerts: %w", err)
	case isRefused && strings.Contains(refusal.Message, "state not in spec"):
		return nil, fmt.Errorf("the node runs a Testudo before 0.4, which has no inbox; upgrade it: %w", err)
	case err != nil:
		return nil, err
	}
	var answer struct{ Data searchapi.Answer }
	if err := json.Unmarshal(body, &answer); err != nil {
		return nil, fmt.Errorf("read the answer to GET %s: %w", path, err)
	}
	return &answer.Data, nil
}
