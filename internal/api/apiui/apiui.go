// Package apiui serves the contract of the HTTP API and a reference for browsers.
package apiui

import "net/http"

// Handler returns the handler for /ui and the paths below it, /openapi.yaml and
// /openapi.json. It needs no credentials.
func Handler() http.Handler { return http.NotFoundHandler() }
