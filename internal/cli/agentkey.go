package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
)

// agentKeyCmd implements "testudo agents key".
type agentKeyCmd struct {
	homeFlag
	byFlag
	Agent string `arg:"" help:"ID or name of the agent."`
}

// Validate checks that the argument is a valid agent ID if --by=id is given.
func (c *agentKeyCmd) Validate() error { return c.check(c.Agent) }

// Run prints the agent's key in the format that agents import.
func (c *agentKeyCmd) Run(e *env) error {
	dir, err := c.locate("")
	if err != nil {
		return err
	}
	key, err := c.find(dir, c.Agent)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(e.out, keyadmin.Text(key))
	return err
}

// agentExportCmd implements "testudo agents export".
type agentExportCmd struct {
	homeFlag
	File string `arg:"" help:"New file with one line per agent, as 'testudo agents key ID' prints it; - for standard output."`
}

// Run writes the keys of all agents to a new file or to standard output.
func (c *agentExportCmd) Run(e *env) error {
	dir, err := c.locate("")
	if err != nil {
		return err
	}
	if c.File == "-" {
		if _, err := exportKeys(e, dir, e.out); err != nil {
			return fmt.Errorf("export the keys: %w", err)
		}
		return nil
	}
	file, err := os.OpenFile(c.File, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("export the keys: %w", err)
	}
	count, err := exportKeys(e, dir, file)
	if err = errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("export the keys: %w", errors.Join(err, os.Remove(c.File)))
	}
	_, err = fmt.Fprintf(e.out, "Exported %s to %s, readable only by its owner.\n", plural(count, "key"), c.File)
	return err
}

func exportKeys(e *env, dir string, w io.Writer) (count int, err error) {
	out := bufio.NewWriter(w)
	bad, err := keyadmin.Each(dir, func(k agent.Key) {
		if !k.Removed {
			count++
			fmt.Fprintln(out, keyadmin.Text(k))
		}
	})
	for _, line := range bad {
		fmt.Fprintf(e.err, "testudo: etc/client.keys: %v\n", line)
	}
	return count, errors.Join(err, out.Flush())
}

// agentImportCmd implements "testudo agents import".
type agentImportCmd struct {
	homeFlag
	File    string `arg:"" help:"Output of 'testudo agents key ID' or 'testudo agents export FILE', or lines of a client.keys; - for standard input."`
	Replace bool   `help:"Replace any agents with the same name, address or ID, regardless of the node's settings."`
	JSON    bool   `name:"json" help:"Write JSON."`
}

// importReport is the JSON output of "testudo agents import".
type importReport struct {
	Added  []agentReport  `json:"added"`
	Kept   []agentReport  `json:"kept"` // already registered with the same key
	Failed []importFailed `json:"failed"`
}

type importFailed struct {
	agentReport
	Problem string `json:"problem"`
}

// Run imports the agents. It continues with the rest if one can't be added.
func (c *agentImportCmd) Run(e *env) error {
	dir, err := c.locate("")
	if err != nil {
		return err
	}
	list, err := c.read()
	if err != nil {
		return fmt.Errorf("import keys from %s: %w", c.File, err)
	}
	keys, err := openKeys(e, dir)
	if err != nil {
		return err
	}
	report := importReport{Added: []agentReport{}, Kept: []agentReport{}, Failed: []importFailed{}}
	err = keys.Import(e.ctx, list, c.Replace, func(k agent.Key, outcome keyadmin.Outcome, err error) {
		switch outcome {
		case keyadmin.Added:
			report.Added = append(report.Added, reportOf(k))
		case keyadmin.Kept:
			report.Kept = append(report.Kept, reportOf(k))
		case keyadmin.Failed:
			report.Failed = append(report.Failed, importFailed{reportOf(k), oneLine(err.Error())})
		}
	})
	if err = errors.Join(err, keys.Close()); err != nil {
		return fmt.Errorf("import keys: %w", err)
	}
	if c.JSON {
		err = writeJSON(e.out, report)
	} else {
		for _, f := range report.Failed {
			fmt.Fprintf(e.err, "testudo: agent %s, %s: %s\n", f.ID, f.Name, f.Problem)
		}
		_, err = fmt.Fprintf(e.out, "Added %s; %d had these keys already.\n", plural(len(report.Added), "agent"), len(report.Kept))
	}
	if len(report.Failed) > 0 {
		err = errors.Join(err, fmt.Errorf("%d of %d could not be imported", len(report.Failed), len(list)))
	}
	return err
}

func (c *agentImportCmd) read() (list []agent.Key, err error) {
	var in io.Reader = os.Stdin
	if c.File != "-" {
		file, err := os.Open(c.File)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		in = file
	}
	err = keyadmin.Import(in, func(k agent.Key) { list = append(list, k) })
	if err == nil && len(list) == 0 {
		err = errors.New("the input contains no keys")
	}
	return list, err
}
