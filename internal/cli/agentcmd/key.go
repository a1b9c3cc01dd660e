package agentcmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
	"testudo/internal/platform/terminal"
)

// agentKeyCmd implements "testudo agents key".
type agentKeyCmd struct {
	command.HomeFlag
	command.RemoteFlags
	byFlag
	Agent string `arg:"" help:"ID or name of the agent."`
}

// Validate checks that the argument is a valid agent ID if --by=id is given.
func (c *agentKeyCmd) Validate() error { return c.check(c.Agent) }

// Run prints the agent's key in the format that agents import.
func (c *agentKeyCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	key, err := admin.Find(e.Ctx, c.Agent, c.By)
	if err != nil {
		return err
	}
	text, err := admin.Key(e.Ctx, key)
	if err != nil {
		return err
	}
	return e.Print(terminal.Printable(text) + "\n")
}

// agentExportCmd implements "testudo agents export".
type agentExportCmd struct {
	command.HomeFlag
	command.RemoteFlags
	File string `arg:"" help:"New file with one line per agent, as 'testudo agents key ID' prints it; - for standard output."`
}

// Run writes the keys of all agents to a new file or to standard output.
func (c *agentExportCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	keys, err := admin.Export(e.Ctx)
	for _, problem := range keys.Problems {
		fmt.Fprintf(e.Err, "testudo: etc/client.keys: %s\n", terminal.Printable(problem))
	}
	if err == nil {
		err = c.write(e, keys.Lines)
	}
	if err != nil {
		return fmt.Errorf("export the keys: %w", err)
	}
	if c.File == "-" {
		return nil
	}
	count := terminal.Plural(strings.Count(keys.Lines, "\n"), "key")
	_, err = fmt.Fprintf(e.Out, "Exported %s to %s, readable only by its owner.\n", count, c.File)
	return err
}

// write writes the keys to standard output or to the file. It leaves no incomplete file.
func (c *agentExportCmd) write(e *command.Env, lines string) error {
	if c.File == "-" {
		_, err := io.WriteString(e.Out, lines)
		return err
	}
	dir, _ := home.Locate(c.Home)
	file, err := home.CreateExport(dir, c.File)
	if err != nil {
		return err
	}
	_, err = file.WriteString(lines)
	if err = errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, os.Remove(c.File))
	}
	return nil
}

// agentImportCmd implements "testudo agents import".
type agentImportCmd struct {
	command.HomeFlag
	command.RemoteFlags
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

func (r *importReport) add(k agent.Key, outcome keyadmin.Outcome, err error) {
	switch outcome {
	case keyadmin.Added:
		r.Added = append(r.Added, reportOf(k))
	case keyadmin.Kept:
		r.Kept = append(r.Kept, reportOf(k))
	case keyadmin.Failed:
		r.Failed = append(r.Failed, importFailed{reportOf(k), terminal.OneLine(err.Error())})
	}
}

// Run imports the agents. It continues with the rest if one can't be added.
func (c *agentImportCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	list, err := c.read()
	if err != nil {
		return fmt.Errorf("import keys from %s: %w", c.File, err)
	}
	keys, err := admin.OpenKeys(e.Ctx)
	if err != nil {
		return err
	}

	report := importReport{Added: []agentReport{}, Kept: []agentReport{}, Failed: []importFailed{}}
	err = keys.Import(e.Ctx, list, c.Replace, report.add)
	names := make([]string, len(report.Added))
	for i, a := range report.Added {
		names[i] = a.Name
	}
	e.Record.Details.Add("added", names...)
	e.Record.IsPartial = len(names) > 0
	if err = errors.Join(err, keys.Close()); err != nil {
		return fmt.Errorf("import keys: %w", err)
	}

	if c.JSON {
		err = command.WriteJSON(e.Out, report)
	} else {
		for _, f := range report.Failed {
			fmt.Fprintf(e.Err, "testudo: agent %s, %s: %s\n", f.ID, f.Name, f.Problem)
		}
		_, err = fmt.Fprintf(e.Out, "Added %s; %d had these keys already.\n",
			terminal.Plural(len(report.Added), "agent"), len(report.Kept))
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
