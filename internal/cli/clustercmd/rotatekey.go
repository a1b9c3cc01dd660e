package clustercmd

import (
	"fmt"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/installation/config"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
	"testudo/internal/platform/textfile"
)

type rotateKeyCmd struct {
	command.ClusterFlags
	KeyFile string `placeholder:"FILE" xor:"what" help:"Read the new key from this file, or from standard input if it is -. The default is a random key."`
	Retire  bool   `xor:"what" help:"Make no new key, but stop accepting the previous keys at once. Nodes that still use one are cut off."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*rotateKeyCmd) Help() string {
	return "Run it on the master, or with --url. Testudo workers store the new key by themselves, also those that return later. " +
		"The previous key stays accepted until Wazuh nodes have been given the new one. " +
		"In a cluster without a shared key, this creates the first one."
}

// Run changes the shared key, or retires the previous ones.
func (c *rotateKeyCmd) Run(e *command.Env) error {
	client, dir, err := c.Connect(e)
	if err != nil {
		return err
	}
	request := sharedkey.Request{Rotate: !c.Retire, Retire: c.Retire}
	if c.KeyFile != "" {
		if request.Key, err = textfile.ReadSecret(c.KeyFile, "key", textfile.Trimmed); err != nil {
			return err
		}
	}
	r, err := client.SharedKey(e.Ctx, request)
	switch {
	case err != nil:
		return command.WithRemedy(err, dir)
	case c.JSON:
		return command.WriteJSON(e.Out, r)
	case c.Retire:
		return e.Print(ctl.SharedKeyText(r))
	}
	return e.Print(fmt.Sprintf("The new key is <key> in %s of %s.\n%s",
		config.ConfPath, terminal.Printable(r.Master), ctl.SharedKeyText(r)))
}
