package responsecmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/cli/command"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/lifecycle"
)

// pollInterval is the time between two looks at the agents' answers.
const pollInterval = 500 * time.Millisecond

// waitFlag limits the wait for the agents' answers.
type waitFlag struct {
	Wait time.Duration `default:"20s" placeholder:"TIME" help:"Wait this long for the agents' answers. Default: 20s."`
}

// settle renews the blocks until no answer is expected soon, or the time is over. If the node stops answering, it
// says so and leaves the blocks as they were, because the change has been made.
func (f waitFlag) settle(e *command.Env, node *ctl.Client, blocks []*block.Block) {
	deadline := time.Now().Add(f.Wait)
	for _, b := range blocks {
		for { // read each block at least once, because the changes of later ones may concern it
			latest, err := node.BlockByID(e.Ctx, b.ID)
			if err != nil {
				e.Note("The change is made, but the agents' answers can't be read: %v", err)
				return
			}
			*b = *latest
			if b.IsSettled() || time.Now().After(deadline) || !lifecycle.Sleep(e.Ctx, pollInterval) {
				break
			}
		}
	}
}

// Block is "testudo block".
type Block struct {
	command.ClusterFlags
	Address string   `arg:"" help:"An IPv4 or IPv6 address."`
	Agent   []string `xor:"target" placeholder:"AGENT" help:"Block it on these agents, by ID or name."`
	Group   string   `xor:"target" placeholder:"GROUP" help:"Block it on the agents of this group."`
	All     bool     `xor:"target" help:"Block it on all agents."`
	For     string   `default:"4h" placeholder:"TIME" help:"How long, from 1m to 30d. Default: 4h."`
	Reason  string   `required:"" placeholder:"TEXT" help:"Why the address is blocked."`
	waitFlag
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Block) Help() string {
	return "Agents that connect later get the block too. " + block.EarlyEnd + " " + block.Evidence +
		" The exit code is 1 unless every agent has confirmed."
}

// Validate checks the arguments before a login asks for a password.
func (c *Block) Validate() error {
	if _, err := block.ParseAddress(c.Address); err != nil {
		return err
	}
	if _, err := block.ParseDuration(c.For); err != nil {
		return fmt.Errorf("--for: %w", err)
	}
	if err := block.CheckReason(c.Reason); err != nil {
		return fmt.Errorf("--reason: %w", err)
	}
	hasTarget := len(c.Agent) > 0 || c.Group != "" || c.All
	if !hasTarget || slices.Contains(c.Agent, "") {
		return errors.New("say where to block it: with --agent AGENT, --group GROUP or --all")
	}
	return nil
}

// Run places the block, and prints the agents' answers.
func (c *Block) Run(e *command.Env) error {
	var b *block.Block
	err := c.Read(e, nil, func(node *ctl.Client) (err error) {
		b, err = node.Block(e.Ctx, block.Request{IP: c.Address, Agents: c.Agent, Group: c.Group, All: c.All, Duration: c.For, Reason: c.Reason})
		if err == nil {
			c.settle(e, node, []*block.Block{b})
		}
		return err
	})
	if err != nil {
		return err
	}
	hint := fmt.Sprintf("'testudo blocks %s' shows later answers; 'testudo unblock %[1]s' lifts the block.\n", b.ID)
	return reportChange(e, c.JSON, b, describeBlock(b, e.Width())+e.Hints.Complete(hint), []*block.Block{b})
}

// reportChange prints the outcome of a change. The exit code is 1 unless all agents have followed it.
func reportChange(e *command.Env, asJSON bool, report any, text string, blocks []*block.Block) error {
	isComplete := !slices.ContainsFunc(blocks, func(b *block.Block) bool { return !b.IsComplete() })
	e.Record.IsPartial = !isComplete
	for _, b := range blocks {
		e.Record.Details.Add("id", b.ID)
	}
	return e.Report(asJSON, report, text, isComplete)
}

// blockName is an argument that names an address, or a block by its id.
type blockName string

// isAddress reports whether the name is meant as an address. An id has only letters and digits.
func (n blockName) isAddress() bool { return strings.ContainsAny(string(n), ".:/") }

// Unblock is "testudo unblock".
type Unblock struct {
	command.ClusterFlags
	Name blockName `arg:"" name:"block" help:"An address, to lift all its blocks, or the ID of one block."`
	waitFlag
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Unblock) Help() string {
	return "A disconnected agent keeps the block until it connects, or until its own timer runs out. " +
		"The exit code is 1 if an agent may still block the address."
}

// Validate refuses an empty argument, as from an unset variable of the shell.
func (c *Unblock) Validate() error {
	if c.Name == "" {
		return errors.New("name an address or the ID of a block")
	}
	return nil
}

// ids returns the blocks to lift.
func (c *Unblock) ids(e *command.Env, node *ctl.Client) ([]string, error) {
	if !c.Name.isAddress() {
		return []string{string(c.Name)}, nil
	}
	list, err := node.Blocks(e.Ctx, string(c.Name), true)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, b := range list.Blocks {
		if !b.MayLift {
			return nil, fmt.Errorf("you may not lift the block %s, because it is also for agents that you may not change; lift the others by their IDs", b.ID)
		}
		ids = append(ids, b.ID)
	}
	return ids, nil
}

// Run lifts the blocks, and prints the agents' answers.
func (c *Unblock) Run(e *command.Env) error {
	lifted := []*block.Block{}
	err := c.Read(e, nil, func(node *ctl.Client) error {
		ids, err := c.ids(e, node)
		if err != nil {
			return err
		}
		for _, id := range ids {
			b, err := node.LiftBlock(e.Ctx, id)
			if err != nil {
				e.Record.IsPartial = len(lifted) > 0
				return err
			}
			lifted = append(lifted, b)
		}
		c.settle(e, node, lifted)
		return nil
	})
	if err != nil {
		return err
	}
	texts := make([]string, len(lifted))
	for i, b := range lifted {
		texts[i] = describeBlock(b, e.Width())
	}
	if len(lifted) > 0 {
		e.Record.Details.Add("ip", lifted[0].IP.String())
	} else {
		e.Record.IsUnchanged = true
		texts = []string{e.Hints.Complete(fmt.Sprintf("%s has no active block. 'testudo blocks %[1]s' lists the ended ones.\n", c.Name))}
	}
	return reportChange(e, c.JSON, map[string]any{"blocks": lifted}, strings.Join(texts, "\n"), lifted)
}
