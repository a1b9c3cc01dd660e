package agentcmd

import (
	"fmt"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
)

// byFlag is the --by flag, which selects whether an argument is an agent's ID or name.
type byFlag struct {
	By keyadmin.By `enum:"any,id,name" default:"${by=any}" placeholder:"id|name" help:"Treat the argument only as an ID or only as a name, in case one agent's name is another's ID."`
}

// check returns an error if --by=id is given and one of words isn't a valid agent ID.
func (f byFlag) check(words ...string) error {
	if f.By == keyadmin.ByID {
		return checkIDs(words...)
	}
	return nil
}

func checkIDs(ids ...string) error {
	for _, id := range ids {
		if _, err := agent.ParseID(id); err != nil {
			return fmt.Errorf("%.20q is not an agent ID", id)
		}
	}
	return nil
}
