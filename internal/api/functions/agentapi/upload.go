package agentapi

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/redact"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/child"
	"testudo/internal/platform/confine"
)

const (
	confRoot = "agent_config"
	confMode = 0o660

	// checker is the path of Wazuh's program that validates an agent.conf. It need not
	// be installed.
	checker = "bin/verify-agent-conf"
	// Limits on how long the checker may run and on how many bytes of its output are
	// kept.
	checkerTimeout   = 20 * time.Second
	maxCheckerOutput = 4 << 10

	// maxConf limits the size of an uploaded agent.conf, in bytes.
	maxConf = 10 << 20
)

type uploadArgs struct {
	Groups nameList `json:"group_list" required:"true"`
	Data   string   `json:"file_data" required:"true"`
	Name   *string  `json:"file_name"`
}

// uploadGroupFile implements upload_group_file: it atomically replaces a group's agent.conf
// and keeps the previous file in layout.GroupBackupDir.
func (x *Changes) uploadGroupFile(ctx context.Context, c *dapi.Call, a uploadArgs) (result.Result, error) {
	group, err := a.Groups.single("upload_group_file", "group_list")
	if err != nil {
		return nil, err
	}
	if err := requireMaster(c); err != nil {
		return nil, err
	}
	if !c.Permissions.Allows("group:update_config", groupID+":"+group) {
		return nil, rbac.Denied(groupID, group)
	}
	if !x.isGroup(group) {
		return nil, errcode.New(errcode.GroupAbsent, group)
	}
	if a.Name != nil && *a.Name != confFile {
		return nil, errcode.New(errcode.AgentFileOnly, nil)
	}
	if err := x.PutText(ctx, c, path.Join(layout.SharedDir, group, confFile), a.Data, nil); err != nil {
		return nil, err
	}
	return result.Message("Agent configuration was successfully updated")
}

// CheckPath returns an error unless the agent.conf at this path belongs to an existing group.
func (x *Changes) CheckPath(file string) error {
	if group := path.Base(path.Dir(file)); !x.isGroup(group) {
		return errcode.New(errcode.GroupAbsent, group)
	}
	return nil
}

// CheckText returns the error with which PutText would refuse a text.
func (x *Changes) CheckText(ctx context.Context, file, text string) error {
	_, err := x.prepareConf(ctx, file, text)
	return err
}

// PutText checks and stores an agent.conf. The caller has checked the path and the permissions.
// confirm, if not nil, is called while no other request can write, and its error cancels the write.
func (x *Changes) PutText(ctx context.Context, c *dapi.Call, file, text string, confirm func() error) error {
	text, err := x.prepareConf(ctx, file, text)
	if err != nil {
		return err
	}
	done, err := x.lockGroups(ctx)
	if err != nil {
		return err
	}
	defer done()
	if confirm != nil {
		if err := confirm(); err != nil {
			return err
		}
	}
	if err := x.replaceConf(path.Base(path.Dir(file)), text, confirm); err != nil {
		return err
	}
	c.Wrote(file)
	return nil
}

// prepareConf returns the text with the stored credentials in place of their masks, if it is valid.
func (x *Changes) prepareConf(ctx context.Context, file, text string) (string, error) {
	stored, _ := x.readRegular(file) // ignore the error: replaceConf reports it later
	text, err := redact.Restore(text, string(stored), func(text string) string { return text })
	if err != nil {
		return "", errcode.New(errcode.ConfigRejected, err.Error())
	}
	if err := checkConf(text); err != nil {
		return "", err
	}
	return text, x.runChecker(ctx, text)
}

// checkConf checks that agents can read text: it must be in Wazuh's XML dialect, and
// every root element must be <agent_config>.
func checkConf(text string) error {
	switch {
	case strings.TrimSpace(text) == "":
		return errcode.New(errcode.EmptyFile, nil)
	case len(text) > maxConf:
		return errcode.New(errcode.InvalidXML, fmt.Sprintf("longer than %d bytes", maxConf))
	case !utf8.ValidString(text) || strings.ContainsRune(text, 0):
		return errcode.New(errcode.InvalidXML, "not UTF-8 text")
	}
	roots, problem := rulexml.ParseStrict([]byte(text))
	if problem != nil {
		return errcode.New(errcode.InvalidXML, fmt.Sprintf("line %d: %s", problem.Line, problem.Message()))
	}
	if len(roots) == 0 {
		return errcode.New(errcode.InvalidXML, "no element")
	}
	for _, root := range roots {
		if root.Name != confRoot {
			return errcode.New(errcode.ConfigRejected, fmt.Sprintf("<%.64s> in line %d, where <%s> is expected", root.Name, root.Line, confRoot))
		}
	}
	return nil
}

// replaceConf backs up the group's current agent.conf and writes the new one.
func (x *Changes) replaceConf(group, text string, confirm func() error) error {
	name := path.Join(layout.SharedDir, group, confFile)
	saved := path.Join(layout.GroupBackupDir, group)
	o := atomicfile.Options{Mode: confMode, Sync: true}
	old, err := x.readRegular(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, confine.ErrBrokenLink) {
		return errcode.Wrap(errcode.BackupFailed, name, err)
	}
	if err == nil && string(old) == text {
		return nil // unchanged, so agents need not download it again
	}
	if err == nil {
		if err := x.cfg.Home.MkdirAll(saved, 0o770); err != nil {
			return errcode.Wrap(errcode.BackupFailed, saved, err)
		}
		if err := atomicfile.Write(x.cfg.Home, path.Join(saved, confFile), old, o); err != nil {
			return errcode.Wrap(errcode.BackupFailed, saved, err)
		}
	}
	o.Confirm = confirm
	if err := atomicfile.Write(x.cfg.Home, name, []byte(text), o); err != nil {
		if refusal, ok := errcode.As(err); ok {
			return refusal
		}
		if !x.isGroup(group) {
			return errcode.Wrap(errcode.GroupAbsent, group, err)
		}
		return errcode.Wrap(errcode.FileUnreadable, atomicfile.Advice(err, name), err)
	}
	return nil
}

// readRegular reads a regular file of at most twice maxConf bytes.
func (x *Changes) readRegular(name string) ([]byte, error) {
	info, err := x.cfg.Home.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > 2*maxConf {
		return nil, errors.New("not a regular file, or too large")
	}
	return x.cfg.Home.ReadFile(name)
}

// runChecker validates text with Wazuh's checker, if that is installed.
func (x *Changes) runChecker(ctx context.Context, text string) error {
	program := filepath.Join(x.cfg.Dir, checker)
	if _, err := os.Stat(program); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	file, err := os.CreateTemp(filepath.Join(x.cfg.Dir, "tmp"), "agent-conf-*")
	if err != nil {
		return errcode.Wrap(errcode.TemporaryUnusable, "tmp", err)
	}
	defer os.Remove(file.Name())
	_, err = file.WriteString(text)
	if err := errors.Join(err, file.Close()); err != nil {
		return errcode.Wrap(errcode.TemporaryUnusable, "tmp", err)
	}
	ctx, cancel := context.WithTimeout(ctx, checkerTimeout)
	defer cancel()
	output := &prefixWriter{}
	run := exec.CommandContext(ctx, program, "-f", file.Name()) //nolint:gosec // a fixed program in the installation directory
	run.Env = child.Environment("LD_LIBRARY_PATH")
	run.Dir, run.Stdout, run.Stderr, run.WaitDelay = x.cfg.Dir, output, output, time.Second
	var exit *exec.ExitError
	switch err := run.Run(); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return errcode.Wrap(errcode.CheckerFailed, "timed out", err)
	case errors.As(err, &exit) && len(output.text) > 0:
		return errcode.Wrap(errcode.ConfigRejected, checkerErrors(string(output.text), file.Name()), err)
	case errors.As(err, &exit):
		return errcode.Wrap(errcode.CheckerFailed, err.Error(), err)
	default:
		return errcode.Wrap(errcode.CheckerAbsent, nil, err)
	}
}

// prefixWriter keeps the first maxCheckerOutput bytes written to it and discards the
// rest.
type prefixWriter struct{ text []byte }

// Write implements io.Writer.
func (h *prefixWriter) Write(p []byte) (int, error) {
	h.text = append(h.text, p[:min(len(p), maxCheckerOutput-len(h.text))]...)
	return len(p), nil
}

// checkerErrors joins the distinct lines of the checker's output, with the temporary
// file's name replaced by agent.conf.
func checkerErrors(text, file string) string {
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(strings.ReplaceAll(line, file, confFile))
		if line != "" && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return strings.ToValidUTF8(strings.Join(lines, ", "), "?")
}
