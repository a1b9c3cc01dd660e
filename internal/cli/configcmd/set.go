package configcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/cli/command"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/ops/settingsadmin"
	"testudo/internal/platform/textfile"
)

const standardInput = "-"

// changeFlags are the flags of "testudo config set" and "unset".
type changeFlags struct {
	command.ClusterFlags
	IfVersion string `placeholder:"VERSION" help:"Refuse if the key has changed since 'config get --json' showed this version."`
}

// run makes the changes, and prints the outcome. The exit code is 3 if a node can't apply them.
func (f *changeFlags) run(e *command.Env, changes []settingsapi.KeyChange) error {
	if f.IfVersion != "" && len(changes) > 1 {
		return command.UsageError{Text: "--if-version works with one key"}
	}
	changes[0].Version = f.IfVersion
	keys := make([]string, len(changes))
	for i, change := range changes {
		keys[i] = change.Key
	}
	e.Record.Details.Add("settings", keys...)
	node, err := f.Target(e, f.HomeFlag)
	if err != nil {
		return err
	}
	outcome, err := settingsadmin.Set(e.Ctx, node, changes)
	if err != nil {
		return err
	}
	if err := e.Show(f.JSON, outcome, strings.Join(outcome.Lines(), "\n")+"\n"); err != nil {
		return err
	}
	if outcome.Has(settingsapi.Failed) {
		return command.CodeError(command.ExitUnhealthy)
	}
	return nil
}

// setCmd implements "testudo config set".
type setCmd struct {
	changeFlags
	Words []string `arg:"" optional:"" unrecorded:"" name:"key" help:"A key and its value, or the items of its list. KEY=VALUE … changes several keys together."`
	File  []string `sep:"none" placeholder:"[KEY=]FILE" help:"Read the value from this file, or with - from standard input. Repeatable."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*setCmd) Help() string {
	return "A secret is never an argument, because other users could see it: give --file, or no value, to type it or pipe it in. " +
		"A mistake changes nothing, and setting a present value succeeds. " +
		"The exit code is 3 if the change is saved, but a node can't apply it."
}

// Run reads the values, and sets them.
func (c *setCmd) Run(e *command.Env) error {
	changes, err := c.fromArguments(e)
	if err != nil {
		return err
	}
	for _, flag := range c.File {
		name, file, hasKey := strings.Cut(flag, "=")
		if c.isForOneKey() {
			name, file = c.Words[0], flag
		} else if !hasKey {
			return command.UsageError{Text: "say which key gets the file: --file KEY=FILE"}
		}
		change, err := readValue(e, name, file)
		if err != nil {
			return err
		}
		changes = append(changes, change)
	}
	if len(changes) == 0 {
		return command.UsageError{Text: "give a key and its value, as in 'testudo config set retention.alert_days 90'"}
	}
	return c.run(e, changes)
}

// isForOneKey reports whether the arguments have the form KEY VALUE, and not KEY=VALUE.
func (c *setCmd) isForOneKey() bool { return len(c.Words) > 0 && !strings.Contains(c.Words[0], "=") }

// fromArguments returns the changes that don't come from --file.
func (c *setCmd) fromArguments(e *command.Env) (changes []settingsapi.KeyChange, _ error) {
	if !c.isForOneKey() {
		for _, word := range c.Words {
			name, value, hasValue := strings.Cut(word, "=")
			if !hasValue {
				return nil, command.UsageError{Text: "after KEY=VALUE, each argument needs that form; put commas between the items of a list"}
			}
			change, err := typedValue(e, name, []string{value})
			if err != nil {
				return nil, err
			}
			changes = append(changes, change)
		}
		return changes, nil
	}
	if len(c.File) > 0 && len(c.Words)+len(c.File) > 2 {
		return nil, command.UsageError{Text: "give either a value or one --file"}
	} else if len(c.File) > 0 {
		return nil, nil
	}
	change, err := typedValue(e, c.Words[0], c.Words[1:])
	return []settingsapi.KeyChange{change}, err
}

// typedValue returns the change for values on the command line. It asks for a secret that is left out.
func typedValue(e *command.Env, name string, values []string) (settingsapi.KeyChange, error) {
	change := settingsapi.KeyChange{Key: name, Values: values}
	k, err := confedit.Lookup(name)
	if err != nil {
		return change, err
	}
	isContent := k.Kind == config.KindSecret || k.Kind == config.KindPEM
	isSecret := k.Kind == config.KindSecret || k.Kind == config.KindURL && slices.ContainsFunc(values, confedit.HasSecret)
	switch {
	case slices.Equal(values, []string{standardInput}), len(values) == 0 && (isContent || k.IsHidden()):
		return readValue(e, name, standardInput)
	case len(values) == 0:
		return change, command.UsageError{Text: name + " needs a value: " + cmp.Or(k.Takes, k.Doc)}
	case isSecret:
		return change, command.UsageError{Text: fmt.Sprintf("the value of %s is secret, and other users can see arguments; "+
			"give it with --file FILE, or leave it out to type it or pipe it in", name)}
	case k.Kind == config.KindPEM:
		return change, command.UsageError{Text: name + " takes the certificate itself; give --file FILE"}
	}
	return change, nil
}

// readValue returns the change for a value in a file, or on standard input.
func readValue(e *command.Env, name, file string) (settingsapi.KeyChange, error) {
	change := settingsapi.KeyChange{Key: name}
	k, err := confedit.Lookup(name)
	if err != nil {
		return change, err
	}
	var value string
	if file == standardInput && k.IsHidden() && command.IsInteractive() {
		value, err = e.AskSecret(name + ": ")
	} else {
		value, err = readText(e, file)
	}
	if err != nil {
		return change, fmt.Errorf("read the value of %s: %w", name, err)
	}
	change.Values = []string{value}
	return change, nil
}

// readText returns the text of a file, without its last line end.
func readText(e *command.Env, file string) (string, error) {
	const maxBytes = 512 << 10
	in, err := command.OpenInput(e, file)
	if err != nil {
		return "", err
	}
	defer in.Close()
	data, err := io.ReadAll(io.LimitReader(in, maxBytes+1))
	if err != nil {
		return "", err
	}
	if len(data) > maxBytes {
		return "", fmt.Errorf("%s has more than %d KiB", command.InputName(file), maxBytes>>10)
	}
	text, err := textfile.Clean(data)
	if err != nil {
		return "", err
	}
	if strings.TrimSpace(text) == "" {
		return "", errors.New(command.InputName(file) + " is empty")
	}
	return strings.TrimRight(text, "\n"), nil
}

// unsetCmd implements "testudo config unset".
type unsetCmd struct {
	changeFlags
	Keys []string `arg:"" unrecorded:"" name:"key" help:"The keys, which change together."`
}

// Run unsets the keys.
func (c *unsetCmd) Run(e *command.Env) error {
	changes := make([]settingsapi.KeyChange, len(c.Keys))
	for i, name := range c.Keys {
		if _, err := confedit.Lookup(name); err != nil {
			return err
		}
		changes[i] = settingsapi.KeyChange{Key: name, Unset: true}
	}
	return c.run(e, changes)
}
