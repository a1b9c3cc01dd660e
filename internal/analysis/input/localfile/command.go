package localfile

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"os/exec"
	"strings"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/child"
	"testudo/internal/platform/lifecycle"
)

// commandTime is the minimum timeout of a command. The timeout is the longer of commandTime
// and the section's <frequency>.
const commandTime = 10 * time.Minute

// repeat runs the section's command at once, and then at the interval that its <frequency>
// sets.
func (s *section) repeat(ctx context.Context, to *sender) {
	out := to.c.outlet(s.Location)
	for to.err == nil && lifecycle.Sleep(ctx, time.Until(s.due)) {
		next := time.Now().Add(s.Frequency)
		s.runCommand(ctx, to, out)
		if ctx.Err() == nil {
			s.due = next
		}
	}
}

// runCommand runs the command and sends each line of its output as an event. With
// full_command, it sends the whole output as one event.
func (s *section) runCommand(ctx context.Context, to *sender, out *outlet) {
	limited, cancel := context.WithTimeout(ctx, max(s.Frequency, commandTime))
	defer cancel()
	header := "ossec: output: '" + s.Location + "':"
	all, hasOutput := &prefixWriter{limit: maxMessage}, false
	complaint, err := runProgram(limited, to, s.home, maxMessage, func(line string) {
		switch line = to.withoutNUL(out, line); {
		case line == "":
			return
		case s.Format == config.FormatFullCommand:
			_, _ = all.Write([]byte("\n" + strings.ReplaceAll(line, "\r", "")))
		default:
			to.send(s, out, header+" "+line)
		}
		hasOutput = true
	}, "/bin/sh", "-c", s.Command)
	if ctx.Err() != nil {
		return // send nothing: rules that compare outputs would take a partial one for a change
	}
	if len(all.text) > 0 {
		to.send(s, out, header+string(all.text))
	}
	// Don't treat a non-zero exit status alone as a failure: grep exits with 1 when it
	// finds nothing.
	if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || !exit.Exited() || complaint != "") || complaint != "" && !hasOutput {
		to.c.note(out, badCommand, slog.Any("error", cmp.Or(limited.Err(), err)), slog.String("stderr", complaint))
	}
}

// runProgram calls use for each line that a program prints, cut to limit bytes. It returns
// the beginning of the program's standard error.
func runProgram(ctx context.Context, s *sender, dir string, limit int, use func(line string), program string, args ...string) (complaint string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd, stderr := child.Command(ctx, time.Second, program, args...), &prefixWriter{limit: 300}
	cmd.Dir, cmd.Env, cmd.Stderr = dir, child.Environment(), stderr
	output, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return "", err
	}
	defer context.AfterFunc(ctx, func() { _ = output.Close() })() // unblock the read: a child that left the process group may keep the pipe open
	in, line := bufio.NewReaderSize(output, 64<<10), &prefixWriter{limit: limit}
	for s.err == nil && (err == nil || errors.Is(err, bufio.ErrBufferFull)) {
		var part []byte
		part, err = in.ReadSlice('\n')
		_, _ = line.Write(part)
		if err == nil || errors.Is(err, io.EOF) && len(line.text) > 0 && ctx.Err() == nil {
			use(strings.TrimRight(string(line.text), "\r\n"))
			line.text = line.text[:0]
		}
	}
	if s.err != nil {
		cancel()
	}
	if err = cmd.Wait(); errors.Is(err, exec.ErrWaitDelay) { // not an error: the program exited, but left a background process
		err = nil
	}
	return strings.TrimSpace(string(stderr.text)), err
}

// prefixWriter keeps the first bytes that are written to it.
type prefixWriter struct {
	limit int
	text  []byte
}

func (w *prefixWriter) Write(p []byte) (int, error) {
	w.text = append(w.text, p[:min(len(p), w.limit-len(w.text))]...)
	return len(p), nil
}
