package operation

import "testudo/internal/api/contract"

// SampleRequest returns the target and the body of a valid request for an operation, with
// all its parameters except the named ones.
func SampleRequest(op *contract.Operation, home string, without ...string) (target, body string) {
	s := sampleOf(op, home, true)
	for _, name := range without {
		if p := op.Param(name); p != nil && !p.Required {
			s.query.Del(name)
		}
	}
	return s.target(), s.body
}
