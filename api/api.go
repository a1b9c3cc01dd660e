// Package api holds the contract of Testudo's HTTP API. Package client below it is the Go
// client for that API.
package api

import _ "embed"

// OpenAPI is the contract, an OpenAPI 3.0 document in YAML.
//
//go:embed openapi.yaml
var OpenAPI string
