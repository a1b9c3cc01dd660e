package agentapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"testudo/internal/analysis/respond/guard"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// This file finds the commands that agents would drop, or must not run
// (docs/reference/active-response.md#commands-through-the-api).

const (
	// commandsFile lists the active response commands, one per line: name, program, timeout.
	commandsFile = layout.SharedDir + "/" + arConfFile
	// maxCommandsBytes is the part of commandsFile that is read.
	maxCommandsBytes = 1 << 20

	// ResponseUser is the user of the requests with which nodes pass on configured responses. No
	// real user can have this name.
	ResponseUser = "(active response)"

	// builtInCommand is the only command that agents run without a line in commandsFile.
	builtInCommand = "restart-wazuh"
)

// listedCommand is a line of commandsFile.
type listedCommand struct{ name, program string }

// commands returns the commands that agents know. They get the master's commandsFile, which a worker
// has only as the first part of its groups' merged files.
func (x *Changes) commands(isMaster bool) (listed []listedCommand, _ error) {
	text, err := x.readStart(commandsFile)
	if err != nil {
		return nil, err
	}
	if !isMaster {
		merged, _ := x.readStart(layout.SharedDir + "/default/" + layout.MergedName) // without it, the worker's own file counts
		if parts := splitMerged(merged); len(parts) > 0 && parts[0].Name == arConfFile {
			text = parts[0].Content
		}
	}
	for line := range strings.Lines(text) {
		if parts := strings.Split(line, " - "); len(parts) >= 3 {
			listed = append(listed, listedCommand{name: parts[0], program: parts[1]})
		}
	}
	return listed, nil
}

// readStart returns the first maxCommandsBytes of a file, or "" if it doesn't exist.
func (x *Changes) readStart(name string) (string, error) {
	file, err := x.cfg.Home.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", errcode.Wrap(errcode.FileUnreadable, name, err)
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, maxCommandsBytes))
	if err != nil {
		return "", errcode.Wrap(errcode.FileUnreadable, name, err)
	}
	return string(content), nil
}

// checkedCommand is a command in a form that agents run.
type checkedCommand struct {
	name    string   // a name in commandsFile, or "!" and a program
	blocks  bool     // the program is known to block an address
	targets []string // the texts that the program may take for an address to block
}

// checkCommand returns an error if no agent may get a command.
func (x *Changes) checkCommand(ctx context.Context, c *dapi.Call, a commandArgs) (command checkedCommand, err error) {
	var programs []string
	command.name, programs, err = x.resolveCommand(c, a)
	if err != nil {
		return command, err
	}
	command.blocks = slices.ContainsFunc(programs, guard.Blocks)
	isGuarded := command.blocks || c.User == ResponseUser && slices.ContainsFunc(programs, guard.MayBlock)
	if !isGuarded {
		return command, nil
	}
	command.targets = guard.Targets(string(a.Alert))
	if command.blocks && len(a.Arguments) > 1 { // agents before 4.2 take USER ADDRESS
		command.targets = append(command.targets, a.Arguments[1])
	}
	if c.User == ResponseUser { // the node that raised the alert has looked for protected addresses
		return command, nil
	}
	for _, target := range command.targets {
		if reason := x.whyProtected(ctx, c, target); reason != "" {
			return command, errcode.New(errcode.BlockRefused, fmt.Sprintf("%.64s, because %s", target, reason))
		}
	}
	return command, nil
}

func (x *Changes) whyProtected(ctx context.Context, c *dapi.Call, target string) string {
	if x.cfg.Guard != nil {
		if reason := x.cfg.Guard.WhyProtected(ctx, target); reason != "" {
			return reason
		}
	}
	address, ok := guard.ParseAddress(target)
	if ok && address == c.Client.WithZone("").Unmap() {
		return "your own request comes from it"
	}
	return ""
}

// resolveCommand returns the name under which agents run a command, and its programs on all systems.
func (x *Changes) resolveCommand(c *dapi.Call, a commandArgs) (name string, programs []string, _ error) {
	if a.Command == "" {
		return "", nil, errcode.New(errcode.CommandMissing, nil)
	}
	program, isProgram := strings.CutPrefix(a.Command, "!")
	if !isProgramName(program) {
		return "", nil, errcode.New(errcode.CommandUnknown, nil)
	}
	if isProgram || a.Command == builtInCommand {
		return a.Command, []string{program}, nil
	}
	listed, err := x.commands(c.Master)
	if err != nil {
		return "", nil, err
	}
	for _, line := range listed {
		if line.name == a.Command {
			programs = append(programs, line.program)
		}
	}
	switch {
	case programs != nil:
		return a.Command, programs, nil
	case a.Custom:
		return "!" + program, []string{program}, nil
	}
	return "", nil, errcode.New(errcode.CommandUnknown, commandAdvice(a.Command, listed))
}

// isProgramName reports whether a name can't escape the agent's directory of active response programs.
func isProgramName(name string) bool {
	isForbidden := func(r rune) bool { return r <= ' ' || r == 0x7f || r == '\\' }
	return fs.ValidPath(name) && name != "." && !strings.ContainsFunc(name, isForbidden)
}

// commandAdvice names the commands that a user may have meant with an unknown one.
func commandAdvice(unknown string, listed []listedCommand) string {
	const digits, maxNamed = "0123456789", 5
	stem := strings.TrimRight(unknown, digits)
	program := stem
	var similar []string
	for _, line := range listed {
		isSimilar := strings.TrimRight(line.name, digits) == stem || line.program == stem
		isInternal := strings.HasPrefix(line.name, "testudo-") // for blocks by hand, which keep track of them
		if isSimilar && !isInternal && !slices.Contains(similar, line.name) && len(similar) < maxNamed {
			similar = append(similar, line.name)
			program = line.program
		}
	}
	direct := fmt.Sprintf("!%.64s, which runs the program and never undoes it", program)
	if guard.Blocks(program) {
		direct += ". POST /blocks blocks an address for a time"
	}
	if similar == nil {
		return fmt.Sprintf("%.64s isn't in %s; send %s", unknown, commandsFile, direct)
	}
	return fmt.Sprintf("%.64s isn't in %s; send %s, or %s", unknown, commandsFile, strings.Join(similar, " or "), direct)
}

// checkTarget returns an error unless a blocking program finds one address in the alert, as agents from
// 4.2.0 on need it. Some programs would block a whole network, which the guard can't judge.
func (command checkedCommand) checkTarget(a commandArgs) error {
	if !command.blocks {
		return nil
	}
	targets := guard.Targets(string(a.Alert))
	if len(targets) == 0 {
		return errcode.New(errcode.NothingToBlock, "alert.data.srcip is missing")
	}
	for _, target := range targets {
		if _, ok := guard.ParseAddress(target); !ok {
			return errcode.New(errcode.NothingToBlock, fmt.Sprintf("%.64q isn't one address", target))
		}
	}
	return nil
}

// doubtAbout returns the error CommandDoubtful if an agent may not know a command's name yet.
func (x *Changes) doubtAbout(ctx context.Context, command checkedCommand, id agent.ID) error {
	needsList := !strings.HasPrefix(command.name, "!") && command.name != builtInCommand
	if needsList && x.cfg.LacksSharedFiles != nil && x.cfg.LacksSharedFiles(ctx, id) {
		return errcode.New(errcode.CommandDoubtful, nil)
	}
	return nil
}

// owners returns an error for each agent that would block its own address.
func (x *Changes) owners(ctx context.Context, command checkedCommand, agents []agentState) (map[agent.ID]*errcode.Error, error) {
	refusals := map[agent.ID]*errcode.Error{}
	if x.cfg.Guard == nil || len(command.targets) == 0 {
		return refusals, nil
	}
	ids := make([]agent.ID, len(agents))
	for i, a := range agents {
		ids[i] = a.id
	}
	reasons, err := x.cfg.Guard.Owners(ctx, ids, command.targets...)
	for id, reason := range reasons {
		refusals[id] = errcode.New(errcode.BlockRefused, fmt.Sprintf("%.64s, because %s", command.targets[0], reason))
	}
	return refusals, dbError(err)
}

// withholdCommand implements dapi.Function.Withholds for run_command. Nodes of Wazuh and of earlier
// releases check nothing, and only the master knows the user's address.
func (x *Changes) withholdCommand(ctx context.Context, c *dapi.Call, args result.Object, agents []string) (withheld []string) {
	var a commandArgs
	text, err := args.MarshalJSON()
	if err != nil || json.Unmarshal(text, &a) != nil {
		return agents
	}
	command, err := x.checkCommand(ctx, c, a)
	if err != nil {
		return agents
	}
	var ids []agent.ID
	for _, text := range agents {
		if id, err := agent.ParseID(text); err == nil {
			ids = append(ids, id)
		}
	}
	states, err := x.agentStates(ctx, ids)
	if err != nil {
		return agents
	}
	refusals, err := x.owners(ctx, command, states)
	if err != nil {
		return agents
	}
	lacksTarget := command.checkTarget(a) != nil
	for _, s := range states {
		isAbsent := c.User == ResponseUser && s.status != agent.Active // its last node may be gone for good
		wouldDrop := lacksTarget && !olderThan(s.version, jsonSince)
		if isAbsent || refusals[s.id] != nil || wouldDrop {
			withheld = append(withheld, s.id.String())
		}
	}
	return withheld
}
