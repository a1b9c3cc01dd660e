package securityapi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
)

// exampleValues maps a resource type to the value that the example policies use for it.
// Other types get "*".
var exampleValues = map[string]string{
	"agent:id": "001", "agent:group": "default", "group:id": "default", "node:id": "worker1",
	"decoder:file": "local_decoder.xml", "list:file": "audit-keys", "rule:file": "0610-win-ms_logs_rules.xml",
}

type actionsArgs struct {
	Endpoint string `json:"endpoint"` // such as "GET /agents"
}

// getActions returns all RBAC actions or, if args names an endpoint, only the actions that
// the endpoint needs.
func getActions(_ context.Context, _ *dapi.Call, args actionsArgs) (result.Result, error) {
	if method, path, _ := strings.Cut(args.Endpoint, " "); args.Endpoint != "" && contract.Find(method, path) == nil {
		return nil, errcode.New(errcode.UnknownEndpoint, nil)
	}
	data := result.Object{}
	for _, action := range contract.Actions() {
		var endpoints []string
		for _, op := range action.Operations() {
			if endpoint := op.Method + " " + op.Path; args.Endpoint == "" || endpoint == args.Endpoint {
				endpoints = append(endpoints, endpoint)
			}
		}
		if endpoints == nil {
			continue
		}
		err := data.Set(action.Name, struct {
			Description string      `json:"description"`
			Resources   []string    `json:"resources"`
			Example     rbac.Policy `json:"example"`
			Endpoints   []string    `json:"related_endpoints"`
		}{action.Description, action.Resources, example(action), endpoints})
		if err != nil {
			return nil, err
		}
	}
	return result.Data(data)
}

// example returns a policy that allows the action.
func example(action contract.Action) rbac.Policy {
	resources := slices.Clone(action.Resources)
	if action.Name == "cluster:read_api_config" { // the catalogue lists no resource for this action, but it is checked per node
		resources = []string{"node:id"}
	}
	for i, kind := range resources {
		resources[i] += ":" + cmp.Or(exampleValues[kind], "*")
	}
	return rbac.Policy{Actions: []string{action.Name}, Resources: resources, Effect: "allow"}
}

type resourcesArgs struct {
	Resource string `json:"resource"`
}

// getResources returns the catalogue of resource types, or one of them.
func getResources(_ context.Context, _ *dapi.Call, args resourcesArgs) (result.Result, error) {
	var data result.Object
	for _, r := range contract.Resources() {
		if args.Resource != "" && args.Resource != r.Name {
			continue
		}
		if err := data.Set(r.Name, map[string]string{"description": r.Description}); err != nil {
			return nil, err
		}
	}
	if data == nil {
		return nil, errcode.New(errcode.UnknownResource, nil)
	}
	return result.Data(data)
}
