package operation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/dotted"
	"testudo/internal/platform/jsontext"
)

// Values of the member "error" of a successful answer.
const (
	noneFailed = 0
	allFailed  = 1
	someFailed = 2
)

// render returns the answer for a function's result (docs/internals/http.md#answers).
func (r *Runner) render(res result.Result, pretty bool) (*Answer, error) {
	switch res := res.(type) {
	case *result.Affected:
		return r.renderAffected(res, pretty), nil
	case *result.Plain:
		body, err := result.SplitObject(res.Body)
		return renderObject(body, pretty), err
	}
	return nil, fmt.Errorf("a result of type %T", res)
}

// renderObject returns an answer with the members of body, followed by "error": 0.
func renderObject(body result.Object, pretty bool) *Answer {
	return renderMembers(body, noneFailed, pretty)
}

// renderMembers is like renderObject, with code as the value of "error".
func renderMembers(body result.Object, code int, pretty bool) *Answer {
	size := 0
	for _, m := range body {
		size += len(m.Name) + len(m.Value)
	}
	return jsonAnswer(pretty, size, func(p *printer) {
		p.print([]byte("{"))
		for _, m := range body {
			if m.Name != "error" {
				p.print(append(quote(m.Name), ':'))
				p.print(m.Value)
				p.print([]byte(","))
			}
		}
		p.print(fmt.Appendf(nil, `"error": %d}`, code))
	})
}

func (r *Runner) renderAffected(res *result.Affected, pretty bool) *Answer {
	failed := res.TotalFailed()
	text, code := res.AllMsg, noneFailed
	switch {
	case res.Total == 0 && failed == 0:
		text = res.NoneMsg
	case res.Total == 0:
		text, code = res.NoneMsg, allFailed
	case failed > 0:
		text, code = res.SomeMsg, someFailed
	}
	failures := sortFailures(res.Failed)

	tail := fmt.Appendf(nil, `], "total_affected_items": %d, "total_failed_items": %d, "failed_items": `, res.Total, failed)
	tail = jsontext.AppendArray(tail, failures, r.appendFailure)
	for _, m := range res.Extra {
		tail = append(append(jsontext.AppendUTF8(append(tail, ','), m.Name), ':'), m.Value...)
	}
	tail = jsontext.AppendUTF8(append(tail, `}, "message": `...), text)
	tail = fmt.Appendf(tail, `, "error": %d}`, code)

	size := len(tail)
	for _, item := range res.Items {
		size += len(item) + len(", ")
	}
	a := jsonAnswer(pretty, size, func(p *printer) {
		p.print([]byte(`{"data": {"affected_items": [`))
		comma := []byte(", ")
		for i := 0; i < len(res.Items) && p.err == nil; i++ {
			if i > 0 {
				p.print(comma)
			}
			p.print(res.Items[i])
		}
		p.print(tail)
	})
	for _, f := range failures {
		if a.itemCode == 0 || f.Err.Code == errcode.PermissionDenied {
			a.itemCode = f.Err.Code
		}
	}
	return a
}

// sortFailures returns a copy of list that is sorted by error number, and whose IDs are
// sorted and distinct.
func sortFailures(list []result.Failure) []result.Failure {
	list = slices.DeleteFunc(slices.Clone(list), func(f result.Failure) bool { return len(f.IDs) == 0 })
	slices.SortStableFunc(list, func(a, b result.Failure) int { return cmp.Compare(a.Err.Code, b.Err.Code) })
	for i, f := range list {
		compare := compareNumbers
		if slices.ContainsFunc(f.IDs, func(id result.ID) bool { return !dotted.IsDigits(id.String()) }) {
			compare = strings.Compare
		}
		ids := slices.Clone(f.IDs)
		slices.SortFunc(ids, func(a, b result.ID) int { return cmp.Or(compare(a.String(), b.String()), a.Compare(b)) })
		list[i].IDs = slices.Compact(ids)
	}
	return list
}

// compareNumbers compares two runs of digits of any length by their value.
func compareNumbers(a, b string) int {
	a, b = strings.TrimLeft(a, "0"), strings.TrimLeft(b, "0")
	return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
}

// appendFailure appends one entry of "failed_items".
func (r *Runner) appendFailure(b []byte, f result.Failure) []byte {
	b = fmt.Appendf(b, `{"error": {"code": %d, "message": `, f.Err.Code)
	b = jsontext.AppendUTF8(b, r.paths.cut(message(f.Err)))
	b = append(appendRemedy(b, f.Err, r.paths), `}, "id": `...)
	b = jsontext.AppendArray(b, f.IDs, func(b []byte, id result.ID) []byte {
		if id.IsNumber() {
			return append(b, id.String()...)
		}
		return jsontext.AppendUTF8(b, r.paths.cut(id.String()))
	})
	return append(b, '}')
}
