package contract

import (
	"slices"
	"testing"
)

// Every parameter must be passed to a call. Otherwise the API would accept it and then
// ignore it.
func TestTable_BindsEveryParameter(t *testing.T) {
	// These parameters are exempt, because the HTTP server handles them itself.
	general := []string{"pretty", "wait_for_complete", "wait_for_sync", "local", "raw", "force_query", "format"}
	for _, op := range All() {
		if op.Tag == "Alerts" { // they have no calls; package operation tests their parameters
			continue
		}
		var bound []string
		for _, call := range op.Calls {
			bound = appendSources(bound, call.Arguments)
		}
		for _, p := range op.Params {
			if !slices.Contains(bound, p.Name) && !slices.Contains(general, p.Name) {
				t.Errorf("%s: no call receives the parameter %s", op, p.Name)
			}
		}
		for _, name := range bound {
			if op.Param(name) == nil && (name != "user" || op.Credentials != Basic) {
				t.Errorf("%s: a call reads the undeclared parameter %s", op, name)
			}
		}
	}
}

func appendSources(names []string, arguments []Argument) []string {
	for _, a := range arguments {
		if a.From != "" {
			names = append(names, a.From)
		}
		names = appendSources(names, a.Members)
	}
	return names
}

func TestCatalogue_RelatesActionsAndOperations(t *testing.T) {
	var names []string
	for _, a := range Actions() {
		names = append(names, a.Name)
		if a.Description == "" || len(a.Operations()) == 0 {
			t.Errorf("%s needs a description and an operation", a.Name)
		}
	}
	for _, op := range All() {
		for _, name := range op.Actions {
			if !slices.Contains(names, name) {
				t.Errorf("%s: the catalogue lacks the action %s", op, name)
			}
		}
	}
}
