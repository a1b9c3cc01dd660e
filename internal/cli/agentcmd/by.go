package agentcmd

import (
	"errors"
	"fmt"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/spelling"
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

// find returns the key of the agent whose ID or name is word. It fails if no agent
// matches, or more than one.
func (f byFlag) find(dir, word string) (agent.Key, error) {
	key, err := keyadmin.Lookup(dir, word, f.By)
	switch {
	case errors.Is(err, keyadmin.ErrAmbiguous):
		err = fmt.Errorf("%w; choose one with its id and --by id", err)
	case errors.Is(err, keyadmin.ErrUnknown) && f.By != keyadmin.ByID:
		err = fmt.Errorf("%w%s", err, spelling.Suggest(word, command.AgentNames(dir)))
	}
	return key, err
}

func checkIDs(ids ...string) error {
	for _, id := range ids {
		if _, err := agent.ParseID(id); err != nil {
			return fmt.Errorf("%.20q is not an agent ID", id)
		}
	}
	return nil
}
