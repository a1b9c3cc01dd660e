package executor

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"testudo/internal/installation/errcode"
)

// process is a running instance of the external program.
type process struct {
	cmd      *exec.Cmd
	in       *os.File // pipe to the process's standard input
	out      *os.File // pipe from the process's standard output
	lastUsed time.Time

	ended      chan struct{} // closed once the process has exited and been reaped
	exitStatus string        // exit status as text; set before ended is closed
}

// inherited lists the environment variables that are passed on to the program.
var inherited = []string{"PATH", "LANG", "LC_ALL", "TZ", "TMPDIR"}

// start starts a process and passes each line of its standard error to logLine. The
// goroutines that watch the process are added to jobs.
func start(cfg Config, jobs *sync.WaitGroup, logLine func(line string)) (*process, error) {
	cmd := exec.Command(cfg.Program) //nolint:gosec // the operator configures this program
	cmd.Dir = cfg.Home
	cmd.Env = []string{"TESTUDO_HOME=" + cfg.Home}
	for _, name := range inherited {
		if value, ok := os.LookupEnv(name); ok {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // use a new process group, so that its children can be killed too
	p := &process{cmd: cmd, ended: make(chan struct{})}
	var pipes pipes
	in, toIn := pipes.make()
	fromOut, out := pipes.make()
	fromErrors, errs := pipes.make()
	if pipes.err == nil {
		cmd.Stdin, cmd.Stdout, cmd.Stderr = in, out, errs
		pipes.err = cmd.Start()
	}
	if pipes.err != nil {
		pipes.close()
		return nil, fmt.Errorf("start %s: %w", cfg.Program, pipes.err)
	}
	for _, theirs := range []*os.File{in, out, errs} {
		theirs.Close()
	}
	p.in, p.out = toIn, fromOut
	if err := limitMemory(cmd.Process.Pid, cfg.MemoryBytes); err != nil {
		logLine("can't limit its memory: " + err.Error())
	}
	jobs.Go(func() { readLines(fromErrors, logLine) })
	jobs.Go(p.wait)
	return p, nil
}

// pipes creates several pipes and remembers the first error, so that all can be closed
// together.
type pipes struct {
	files []*os.File
	err   error
}

func (p *pipes) make() (r, w *os.File) {
	if p.err != nil {
		return nil, nil
	}
	if r, w, p.err = os.Pipe(); p.err == nil {
		p.files = append(p.files, r, w)
	}
	return r, w
}

func (p *pipes) close() {
	for _, f := range p.files {
		f.Close()
	}
}

// wait reaps the process and kills the rest of its process group.
func (p *process) wait() {
	err := p.cmd.Wait()
	_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
	p.exitStatus = "exit status 0"
	if err != nil {
		p.exitStatus = err.Error()
	}
	p.in.Close()
	close(p.ended)
}

func (p *process) alive() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// kill kills the process group and returns the exit status.
func (p *process) kill() string {
	if p.alive() {
		_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
	}
	<-p.ended
	p.out.Close()
	return p.exitStatus
}

// stop closes the standard input, which asks the process to exit, and kills it after
// the grace period.
func (p *process) stop(grace time.Duration) {
	p.in.Close()
	t := time.NewTimer(grace)
	defer t.Stop()
	select {
	case <-p.ended:
	case <-t.C:
	}
	p.kill()
}

// lengthBytes is the size of the little-endian length prefix of each message.
const lengthBytes = 4

// ask sends a request and reads an answer of at most limit bytes. It kills the process
// if ctx ends. After an error the process can't be reused.
func (p *process) ask(ctx context.Context, request []byte, limit int64) ([]byte, error) {
	defer context.AfterFunc(ctx, func() { p.kill() })()
	message := binary.LittleEndian.AppendUint32(make([]byte, 0, lengthBytes+len(request)), uint32(len(request)))
	if _, err := p.in.Write(append(message, request...)); err != nil {
		return nil, fmt.Errorf("send a request: %w", err)
	}
	var head [lengthBytes]byte
	if _, err := io.ReadFull(p.out, head[:]); err != nil {
		return nil, fmt.Errorf("read the answer: %w", err)
	}
	size := int64(binary.LittleEndian.Uint32(head[:]))
	if size > limit {
		return nil, errcode.New(errcode.Unspecified, fmt.Sprintf("the external program's answer has %d bytes; the limit is %d", size, limit))
	}
	var answer bytes.Buffer // not preallocated, because the announced size may be false
	if _, err := io.CopyN(&answer, p.out, size); err != nil {
		return nil, fmt.Errorf("read the answer: %w", err)
	}
	return answer.Bytes(), nil
}

// lineBytes is the length at which logged lines of standard error are truncated.
const lineBytes = 512

func readLines(f *os.File, logLine func(line string)) {
	defer f.Close()
	r := bufio.NewReaderSize(f, lineBytes)
	for whole := true; ; {
		line, more, err := r.ReadLine()
		if err != nil {
			return
		}
		if whole && len(line) > 0 {
			logLine(string(line))
		}
		whole = !more
	}
}
