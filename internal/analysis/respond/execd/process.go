package execd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path"
	"path/filepath"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/child"
)

const (
	// maxOutput is the length at which a line of a program's output is cut.
	maxOutput = 8 << 10
	// pipeTime is how long a program's children can keep its output open after it exits.
	pipeTime = 200 * time.Millisecond
)

// execute runs a program and writes input to it. If the program prints a line and reply
// isn't nil, execute passes the line to reply and writes the result to the program. At the
// time limit, or when ctx ends, execute kills the program's process group.
func (s *Service) execute(ctx context.Context, program, input string, reply func(line string) string) error {
	s.slots <- struct{}{}
	defer func() { <-s.slots }()
	if err := s.checkProgram(program); err != nil { // check again: the file may have changed while the command was queued
		return err
	}
	limit := s.c.Settings().TimeLimit
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("killed after %v (execd.time_limit)", limit))
	defer cancel()
	cmd := child.Command(ctx, pipeTime, filepath.Join(s.c.Home, layout.ResponseProgramsDir, program))
	cmd.Args[0] = path.Join(layout.ResponseProgramsDir, program)
	cmd.Dir, cmd.Env = s.c.Home, child.Environment()
	output, complaint := newFirstLine(), newFirstLine()
	cmd.Stdout, cmd.Stderr = output, complaint
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return err
	}
	exited := make(chan error, 1)
	go func() {
		err := cmd.Wait() // also closes stdin, which ends a blocked write
		output.end()
		exited <- err
	}()
	// Ignore write errors: a program needn't read its input.
	_, _ = io.WriteString(stdin, input)
	if reply != nil {
		<-output.ended
		if len(output.text) > 0 {
			_, _ = io.WriteString(stdin, reply(string(output.text)))
		}
	}
	_ = stdin.Close()
	switch err := <-exited; {
	case err == nil || errors.Is(err, exec.ErrWaitDelay):
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case len(complaint.text) > 0:
		return fmt.Errorf("%w: %.200q", err, bytes.TrimSpace(complaint.text))
	default:
		return err
	}
}

// firstLine is a writer that keeps its first line and discards the rest.
type firstLine struct {
	text    []byte // complete once ended is closed
	ended   chan struct{}
	isEnded bool
}

func newFirstLine() *firstLine { return &firstLine{ended: make(chan struct{})} }

func (l *firstLine) Write(p []byte) (int, error) {
	if l.isEnded {
		return len(p), nil
	}
	line := p[:min(len(p), maxOutput-len(l.text))]
	end := bytes.IndexByte(line, '\n')
	if end >= 0 {
		line = line[:end+1]
	}
	if l.text = append(l.text, line...); end >= 0 || len(l.text) == maxOutput {
		l.end()
	}
	return len(p), nil
}

func (l *firstLine) end() {
	if !l.isEnded {
		l.isEnded = true
		close(l.ended)
	}
}
