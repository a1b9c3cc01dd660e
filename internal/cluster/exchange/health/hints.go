package health

import (
	"strings"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/logging"
)

// suggestedCommand matches a quoted command, and the word that says where to run it.
var suggestedCommand = lazyregexp.New(`'testudo [a-z][^'\n]*'(?:(?: says)? (?:there|on)\b)?`)

// placeCommands adds "on NODE" to the commands that the conditions of r's node suggest. Without
// that, the command line would complete them with the home of the node that was asked.
func (r *Report) placeCommands() {
	place := func(command string) string {
		worksAnywhere := strings.Fields(command)[1] == "ctl"
		if worksAnywhere || !strings.HasSuffix(command, "'") {
			return command
		}
		return command + " on " + logging.Quote(r.Node)
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		if strings.HasPrefix(f.Text, onThisNode) || strings.HasPrefix(f.Text, onNode(r.Node)) {
			f.Text = suggestedCommand.ReplaceAllStringFunc(f.Text, place)
			f.Remedy = suggestedCommand.ReplaceAllStringFunc(f.Remedy, place)
		}
	}
}
