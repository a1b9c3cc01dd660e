package agentcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/ops/agentadmin"
)

// Enrol asks a server for a key, as an agent does.
type Enrol struct {
	Server       string        `required:"" placeholder:"ADDR[:PORT]" help:"Address of any Testudo or Wazuh node. Default port: 1515."`
	Name         string        `help:"Name of the agent. Default: the name of this machine."`
	Group        []string      `placeholder:"NAME" help:"Groups of the agent."`
	Address      string        `placeholder:"ADDR" help:"Address that the agent may connect from: an address, a network, any, or src for the one that the server sees."`
	AgentVersion string        `default:"v4.7.5" placeholder:"VERSION" help:"Version that the agent reports. Default: v4.7.5."`
	PasswordFile string        `placeholder:"FILE" help:"Read the enrolment password from this file (- for standard input)."`
	CA           string        `name:"ca" placeholder:"FILE" help:"CA certificate, or the server's own, to verify the server with. Default: don't verify it."`
	Cert         string        `placeholder:"FILE" help:"Client certificate, if the server requires one."`
	CertKey      string        `placeholder:"FILE" help:"Private key of --cert."`
	Present      string        `placeholder:"FILE" help:"Current client.keys of the agent. The server gets a hash of the key and recognises the agent by it."`
	Out          string        `placeholder:"FILE" help:"Write the key to this file in the format of client.keys, replacing its content; - for standard output. Without it the key isn't shown."`
	Timeout      time.Duration `default:"30s" help:"Time limit."`
	JSON         bool          `name:"json" help:"Write JSON, without the key."`
}

// Validate rejects invalid flag values and combinations.
func (c *Enrol) Validate() error {
	switch {
	case (c.Cert == "") != (c.CertKey == ""):
		return errors.New("--cert and --cert-key must be used together")
	case c.Timeout <= 0:
		return errors.New("--timeout must be positive")
	case c.Out == "-" && c.JSON:
		return errors.New("--json and --out - would both write to standard output")
	}
	return nil
}

// enrolReport is the JSON output of "testudo enrol".
type enrolReport struct {
	agentReport
	Server string  `json:"server"`
	TookMS float64 `json:"took_ms"`
	File   string  `json:"file,omitempty"`
}

// Run requests a key from the server and saves or prints it as --out specifies.
func (c *Enrol) Run(e *command.Env) error {
	request, err := c.request()
	if err != nil {
		return err
	}
	var password agent.Secret
	if c.PasswordFile != "" {
		if password, err = command.ReadSecret(c.PasswordFile, "password"); err != nil {
			return err
		}
	}
	if c.Out != "" && c.Out != "-" {
		if err := agentadmin.CheckKeyFile(c.Out); err != nil {
			return fmt.Errorf("can't write the key to %s: %w", c.Out, err)
		}
	}

	ctx, cancel := context.WithTimeout(e.Ctx, c.Timeout)
	defer cancel()
	began := time.Now()
	key, err := enrolport.Enrol(ctx, enrolport.ClientConfig{
		Address:     c.Server,
		CA:          c.CA,
		Certificate: c.Cert,
		Key:         c.CertKey,
		Request:     request,
		Password:    password,
		Timeout:     c.Timeout,
	})
	took := time.Since(began)
	if err != nil {
		return withAdvice(err, c.PasswordFile != "")
	}
	return c.deliver(e, key, took)
}

// deliver saves or prints a new key, and reports the enrolment.
func (c *Enrol) deliver(e *command.Env, key agent.Key, took time.Duration) error {
	if c.Out == "-" {
		_, err := fmt.Fprintln(e.Out, key.Line())
		return err
	}
	if c.Out != "" {
		if err := agentadmin.WriteKeyFile(c.Out, key); err != nil {
			return fmt.Errorf("agent %s was enrolled, but saving its key failed: %w", key.Text, err)
		}
	}

	tookMS := float64(took.Microseconds()) / 1000
	if c.JSON {
		return command.WriteJSON(e.Out, enrolReport{agentReport: reportOf(key), Server: c.Server, TookMS: tookMS, File: c.Out})
	}
	text := fmt.Sprintf("Enrolled as agent %s, %s (%s), after %.0f ms.", key.Text, key.Name, key.Address, tookMS)
	if c.Out != "" {
		text += fmt.Sprintf(" The key is in %s.", c.Out)
	} else {
		text += " The key was not saved; use --out FILE to save it."
	}
	_, err := fmt.Fprintln(e.Out, text)
	return err
}

// withAdvice adds an explanation to two unclear refusals: a missing password, and a
// password that the server didn't expect.
func withAdvice(err error, password bool) error {
	refused, ok := errors.AsType[*enrolport.RefusedError](err)
	switch {
	case ok && password && refused.Reason() == enrolment.TextInvalidRequest:
		return fmt.Errorf("%w (the server may not expect a password; try without --password-file)", err)
	case ok && !password && refused.Reason() == enrolment.TextInvalidPassword:
		return fmt.Errorf("%w (pass the password with --password-file)", err)
	}
	return err
}

// request builds and validates the enrolment request from the flags.
func (c *Enrol) request() (enrolment.Request, error) {
	r := enrolment.Request{Name: c.Name, Version: c.AgentVersion, Groups: c.Group, Address: c.Address}
	if r.Name == "" {
		host, err := os.Hostname()
		if err != nil {
			return r, fmt.Errorf("get the name of this machine: %w", err)
		}
		r.Name = agentadmin.NameFromHost(host)
	}
	if c.Present != "" {
		hash, err := agentadmin.KeyFileHash(c.Present)
		if err != nil {
			return r, fmt.Errorf("read the agent's current key: %w", err)
		}
		r.KeyHash = hash
	}
	if err := r.Check(); err != nil {
		if refused, ok := errors.AsType[*enrolment.Refusal](err); ok {
			err = errors.New(strings.Trim(strconv.Quote(refused.Text), `"`))
		}
		return r, command.UsageError{Text: err.Error()}
	}
	return r, nil
}
