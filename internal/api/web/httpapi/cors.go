package httpapi

import (
	"net/http"
	"slices"
	"strings"

	"testudo/internal/api/contract"
	"testudo/internal/api/web/operation"
	"testudo/internal/installation/config"
	"testudo/internal/platform/sorted"
)

// cors lets web pages of other origins call the API. It never applies to the node's own
// page. A nil *cors allows nothing.
type cors struct{ config.APIConfCORS }

func newCORS(settings config.APIConfCORS) *cors {
	if !settings.Enabled {
		return nil
	}
	return &cors{settings}
}

func (c *cors) accepts(origin string) bool {
	return origin != "" && (c.Source == "*" || strings.EqualFold(strings.TrimSuffix(c.Source, "/"), origin))
}

func (c *cors) isPreflight(r *http.Request) bool {
	return c != nil && r.Method == http.MethodOptions && r.Header.Get("Origin") != "" && r.Header.Get("Access-Control-Request-Method") != ""
}

// preflight tells a browser whether it may send a request.
func (c *cors) preflight(r *http.Request) *operation.Answer {
	methods := contract.Methods(r.URL.Path)
	method := r.Header.Get("Access-Control-Request-Method")
	switch {
	case len(methods) == 0:
		return notFound()
	case !c.accepts(r.Header.Get("Origin")):
		return operation.Refusal(http.StatusForbidden, "cors.source_route in api.yaml doesn't allow this origin")
	case !slices.Contains(methods, method):
		return operation.Refusal(http.StatusForbidden, "The path has no operation with this method")
	}
	list := strings.ToUpper(strings.Join(r.Header.Values("Access-Control-Request-Headers"), ","))
	asked := strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
	allowed, all := c.Allow.Names()
	for _, name := range asked {
		if !all && !slices.ContainsFunc(allowed, func(a string) bool { return strings.EqualFold(a, name) }) {
			return operation.Refusal(http.StatusForbidden, "cors.allow_headers in api.yaml doesn't allow the header "+name)
		}
	}
	header := http.Header{"Access-Control-Allow-Methods": {method}}
	if len(asked) > 0 {
		header.Set("Access-Control-Allow-Headers", strings.Join(asked, ","))
	}
	return &operation.Answer{Status: http.StatusOK, Header: header}
}

// allow adds the CORS response headers if the request's origin is allowed.
func (c *cors) allow(r *http.Request, header http.Header) {
	if c == nil {
		return
	}
	if origin := r.Header.Get("Origin"); c.accepts(origin) {
		exposed, all := c.Expose.Names()
		if all {
			exposed = sorted.Keys(header)
		}
		if len(exposed) > 0 && !c.isPreflight(r) {
			header.Set("Access-Control-Expose-Headers", strings.Join(exposed, ","))
		}
		header.Set("Access-Control-Allow-Origin", origin)
		if c.Credentials {
			header.Set("Access-Control-Allow-Credentials", "true")
		}
	}
	header.Set("Vary", "Origin")
}
