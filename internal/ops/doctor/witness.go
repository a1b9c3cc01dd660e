package doctor

import (
	"context"
	"fmt"

	"testudo/internal/installation/identity"
	"testudo/internal/ops/ctl"
)

// ExamineWitness is like Examine, for the directory of a witness that has joined. A witness has
// no settings and no local socket, so only the master can tell whether it votes.
func ExamineWitness(ctx context.Context, dir string) Report {
	x := &exam{Report: Report{Home: dir, Role: string(identity.Witness)}}
	if holder, err := identity.Open(dir); err != nil {
		x.add("configuration", Error, fmt.Sprintf("The witness can't read its identity: %s.", err), "Check the file's owner and mode, or restore it.")
	} else {
		self, _ := holder.Self()
		x.Node = self.Name
		x.add("configuration", Fine, fmt.Sprintf("The directory holds witness %s.", x.Node), "")
	}
	pid, running, err := ctl.FindProcess(ctx, dir)
	switch x.Running = running; {
	case err != nil:
		x.add("process", Error, fmt.Sprintf("Can't tell whether the witness runs: %s.", err), "Run doctor as root, or as the account that runs the witness.")
	case !running:
		x.add("process", Warning, "The witness isn't running.", "Start it with 'testudo node'.")
	default:
		x.add("process", Fine, fmt.Sprintf("The witness is running as process %d; 'testudo doctor' on a master-eligible node tells whether it votes.", pid), "")
	}
	return x.done()
}
