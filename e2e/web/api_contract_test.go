package web

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"

	"testudo/internal/api/contract"
	"testudo/internal/testkit/apitest"
)

// loadContract reads the contract from the repository that holds the running test.
var loadContract = sync.OnceValues(func() (*openapi3.T, error) {
	openapi3filter.RegisterBodyDecoder("application/xml", openapi3filter.PlainBodyDecoder)
	return openapi3.NewLoader().LoadFromFile("../../api/openapi.yaml")
})

// checkContract returns an error unless api/openapi.yaml allows the answer's status,
// headers and body for the request's operation. If the request matches no operation, the
// status must be 400, 404 or 405.
func checkContract(r *http.Request, a apitest.Answer) error {
	document, err := loadContract()
	if err != nil {
		return err
	}
	op, _, err := contract.Match(r.Method, r.URL.Path)
	if err != nil {
		if slices.Contains([]int{http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed}, a.Status) {
			return nil
		}
		return fmt.Errorf("status %d, although %w", a.Status, err)
	}
	item := document.Paths.Value(op.Path)
	options := &openapi3filter.Options{IncludeResponseStatus: true}
	options.WithCustomSchemaErrorFunc(func(e *openapi3.SchemaError) string { return fmt.Sprintf("%v: %s", e.JSONPointer(), e.Reason) })
	route := &routers.Route{Spec: document, Path: op.Path, PathItem: item, Method: op.Method, Operation: item.GetOperation(op.Method)}
	return openapi3filter.ValidateResponse(r.Context(), &openapi3filter.ResponseValidationInput{
		RequestValidationInput: &openapi3filter.RequestValidationInput{Request: r, Route: route, Options: options},
		Status:                 a.Status, Header: a.Header, Body: io.NopCloser(bytes.NewReader(a.Body)), Options: options,
	})
}
