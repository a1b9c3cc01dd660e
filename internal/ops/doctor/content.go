package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/agents/nodekeys"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
	"testudo/internal/node/filecheck"
)

// content looks into the agents' keys and the agent.conf of each group. Other checks report
// files that can't be opened.
func (x *exam) content(context.Context) {
	const remedy = "Repair it, on the master if this is a worker."
	bad, err := nodekeys.Each(x.Home, func(agent.Key) {})
	if line, ok := errors.AsType[agent.LineError](err); ok {
		x.fail(remedy, "%s is broken: %s.", home.KeysPath, line)
	} else if len(bad) > 0 {
		x.warn(remedy, "%s has lines that are skipped; the first is %s.", home.KeysPath, bad[0])
	}
	confs, _ := fs.Glob(os.DirFS(x.Home), "etc/shared/[^.]*/agent.conf") // the pattern is valid
	for _, name := range confs {
		path := filepath.Join(x.Home, name)
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			continue
		}
		if text, err := os.ReadFile(path); err == nil {
			if err := filecheck.AgentConf(text); err != nil {
				x.fail(remedy, "%s is broken: %s.", name, err)
			}
		}
	}
}
