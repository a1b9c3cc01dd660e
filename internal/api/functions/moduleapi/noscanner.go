package moduleapi

import (
	"context"
	"encoding/json"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/fault"
)

// NoScanner provides the API functions of the vulnerability scanner, which Testudo lacks.
// Each checks the user's permission and then fails with fault.NoScanner. An empty list
// would wrongly suggest that the agent has no vulnerabilities.
type NoScanner struct {
	Agents Agents
	Off    bool // register no functions
}

// findingArgs holds the arguments of all three functions that read findings.
type findingArgs struct {
	listArgs
	Field json.RawMessage `json:"field"`
}

// Functions returns the functions to register with the distributed API.
func (n NoScanner) Functions() []dapi.Function {
	if n.Off {
		return nil
	}
	describe := func(name, action, resource string) dapi.Function {
		return dapi.Function{
			Module: "wazuh.vulnerability", Name: name, Type: dapi.DistributedMaster,
			Needs: []dapi.Permission{{Action: action, Resource: resource}},
		}
	}
	return []dapi.Function{
		dapi.Typed(describe("get_agent_cve", "vulnerability:read", "agent:id"), n.read),
		dapi.Typed(describe("get_inventory_summary", "vulnerability:read", "agent:id"), n.read),
		dapi.Typed(describe("last_scan", "vulnerability:read", "agent:id"), n.read),
		dapi.Typed(describe("run_vulnerability_scan", "vulnerability:run", "*:*"), n.run),
	}
}

func (n NoScanner) read(ctx context.Context, c *dapi.Call, args findingArgs) (result.Result, error) {
	if _, err := n.Agents.Select(ctx, c, "vulnerability:read", args.named()); err != nil {
		return nil, err
	}
	return nil, fault.New(fault.NoScanner, nil)
}

func (NoScanner) run(_ context.Context, c *dapi.Call, _ struct{}) (result.Result, error) {
	if !c.Permissions.Allows("vulnerability:run", "*:*:*") {
		return nil, rbac.Denied("*:*")
	}
	return nil, fault.New(fault.NoScanner, nil)
}
