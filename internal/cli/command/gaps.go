package command

import "testudo/internal/cluster/exchange/fanout"

// IncompleteHelp is the sentence of help for a command that ends with Env.EndWithGaps.
const IncompleteHelp = "The exit code is 3 if a node gives no answer."

// WarnOfGaps names on standard error each node that has given no answer, after the effect of that.
// It suffices for a change that the master stores, because the change is made all the same.
func (e *Env) WarnOfGaps(effect string, gaps []fanout.Gap) {
	for _, gap := range gaps {
		e.Note("testudo: %s: %s: %s", effect, gap.Node, gap.Detail)
	}
}

// EndWithGaps ends a command that needs an answer from every node. It names the gaps, and returns
// err, which is the command's outcome so far. If that is nil, any gap sets ExitIncomplete.
func (e *Env) EndWithGaps(err error, gaps []fanout.Gap) error {
	e.WarnOfGaps("the result is incomplete", gaps)
	if err == nil && len(gaps) > 0 {
		return CodeError(ExitIncomplete)
	}
	return err
}
