package agentadmin

import (
	"context"
	"slices"
	"testing"

	"testudo/api/client"
	"testudo/internal/api/contract"
	"testudo/internal/ops/ctl"
)

// calling returns an Admin whose API functions are run by caller.
func calling(caller ctl.Caller) *Admin {
	return &Admin{node: ctl.Target{Client: ctl.New("").WithCaller(caller), Advise: func(err error) error { return err }}}
}

func TestAddReports_NamesEachMissingPermissionOnce(t *testing.T) {
	admin := calling(func(context.Context, *contract.Operation, ctl.Args) (ctl.Outcome, error) {
		return ctl.Outcome{}, &client.Error{Code: 4000}
	})
	const want = "can't read the agent's packages, ports, files, policies: you lack syscollector:read for it; you lack syscheck:read for it; you lack sca:read for it"
	if err := admin.AddReports(t.Context(), new(Details)); err == nil || err.Error() != want {
		t.Errorf("got %v", err)
	}
}

func TestData_EachKindFitsItsOperation(t *testing.T) {
	admin := calling(func(_ context.Context, op *contract.Operation, args ctl.Args) (ctl.Outcome, error) {
		for name := range args {
			if !slices.ContainsFunc(op.Calls[0].Arguments, func(a contract.Argument) bool { return a.Name == name }) {
				t.Errorf("%s has no argument %s", op, name)
			}
		}
		return ctl.Outcome{IsList: true}, nil
	})
	for kind := range dataKinds {
		if _, err := admin.Data(t.Context(), "001", DataQuery{Kind: kind}); err != nil {
			t.Errorf("%s: %v", kind, err)
		}
	}
}
