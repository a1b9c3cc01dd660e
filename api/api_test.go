package api

import (
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
)

func TestOpenAPI(t *testing.T) {
	doc, err := openapi3.NewLoader().LoadFromData([]byte(OpenAPI))
	if err != nil {
		t.Fatal(err)
	}
	if err := doc.Validate(t.Context()); err != nil {
		t.Fatal(err)
	}
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			name := method + " " + path
			if op.Summary == "" || op.Description == "" {
				t.Errorf("%s needs a summary and a description", name)
			}
			if len(op.Tags) != 1 || doc.Tags.Get(op.Tags[0]) == nil {
				t.Errorf("%s needs one of the declared tags, and has %q", name, op.Tags)
			}
			for _, p := range op.Parameters {
				if p.Value.Description == "" {
					t.Errorf("%s: parameter %s needs a description", name, p.Value.Name)
				}
			}
			for _, status := range requiredStatuses(op) {
				if op.Responses.Value(status) == nil {
					t.Errorf("%s doesn't describe the response %s", name, status)
				}
			}
		}
	}
}

func requiredStatuses(op *openapi3.Operation) []string {
	statuses := []string{"200", "400", "401", "403", "429", "500", "default"}
	if op.Extensions["x-experimental"] != nil {
		statuses = append(statuses, "404")
	}
	if op.RequestBody != nil {
		statuses = append(statuses, "406", "408", "413")
	}
	return statuses
}
