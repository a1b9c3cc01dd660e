package result

import (
	"maps"
	"math"
	"slices"

	"testudo/internal/installation/errcode"
)

// Merge combines the outcomes of two nodes without modifying either
// (docs/internals/dapi.md#errors-and-merging). Where two values can't be combined, the
// first outcome's value is kept. To merge more than two outcomes, call Merge repeatedly
// from left to right.
func Merge(a, b Outcome) Outcome {
	switch {
	case a.Err != nil && b.Err != nil:
		return Outcome{Err: mergeErrors(a.Err, b.Err)}
	case a.Err != nil:
		return mergeFailure(b.Result, a.Err)
	case b.Err != nil:
		return mergeFailure(a.Result, b.Err)
	}
	var merged Result
	var err error
	switch ra := a.Result.(type) {
	case *Affected:
		rb, same := b.Result.(*Affected)
		if !same {
			return mismatch(a.Result, b.Result)
		}
		merged, err = mergeAffected(ra, rb)
	case *Plain:
		rb, same := b.Result.(*Plain)
		if !same {
			return mismatch(a.Result, b.Result)
		}
		merged, err = mergePlain(ra, rb)
	default:
		return mismatch(a.Result, b.Result)
	}
	if err != nil {
		return Outcome{Err: errcode.Wrap(errcode.Unspecified, nil, err)}
	}
	return Outcome{Result: merged}
}

func mismatch(a, b Result) Outcome {
	return Outcome{Err: undecodable("%T and %T cannot be merged", a, b)}
}

// mergeErrors returns a copy of the first error with the per-node errors and IDs of the
// second added.
func mergeErrors(a, b *errcode.Error) *errcode.Error {
	merged := *a
	if len(b.NodeErrors) > 0 {
		merged.NodeErrors = make(map[string]any, len(a.NodeErrors)+len(b.NodeErrors))
		maps.Copy(merged.NodeErrors, a.NodeErrors)
		maps.Copy(merged.NodeErrors, b.NodeErrors)
	}
	merged.IDs = distinct(slices.Concat(a.IDs, b.IDs))
	return &merged
}

// mergeFailure merges one node's result with another node's error. If r is a list of
// affected items (*Affected) and the error names the IDs that failed, they are added to
// r's failed items. Otherwise the error replaces the result.
func mergeFailure(r Result, e *errcode.Error) Outcome {
	a, lists := r.(*Affected)
	if !lists || len(e.IDs) == 0 || !e.HasIDs() {
		return Outcome{Err: e}
	}
	merged := *a
	merged.Failed = newFailures(a.Failed, []Failure{{Err: e, IDs: e.IDs}}).distinct()
	return Outcome{Result: &merged}
}

func mergeAffected(a, b *Affected) (*Affected, error) {
	merged := *a
	var err error
	if merged.Items, err = newOrdering(a).merge(a.Items, b.Items); err != nil {
		return nil, err
	}
	if merged.Extra, err = (valueMerger{}).objects(a.Extra, b.Extra); err != nil {
		return nil, err
	}
	merged.Failed = newFailures(a.Failed, b.Failed).distinct()
	merged.Total = saturatingAdd(a.Total, b.Total)
	return &merged, nil
}

// saturatingAdd adds two item counts, stopping at math.MaxInt.
func saturatingAdd(a, b int) int {
	if a > math.MaxInt-b {
		return math.MaxInt
	}
	return a + b
}

func mergePlain(a, b *Plain) (*Plain, error) {
	left, err := members(a.body())
	if err != nil {
		return nil, err
	}
	right, err := members(b.body())
	if err != nil {
		return nil, err
	}
	body, err := valueMerger{priority: a.StrPriority}.objects(left, right)
	if err != nil {
		return nil, err
	}
	return &Plain{StrPriority: a.StrPriority, Body: body.append(nil)}, nil
}
