package forward

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"testudo/internal/platform/child"
	"testudo/internal/platform/logging"
)

// Program is a command that a destination runs to deliver alerts.
type Program struct {
	Args    []string // the program and its arguments
	Dir     string   // the working directory
	Env     []string // added to the variables that a program inherits; see inherited
	Input   []byte
	Timeout time.Duration
	Secrets []string // texts that an error must not contain
}

const (
	outputBytes = 32 << 10 // how much of the end of a program's output is kept
	quotedBytes = 250      // how much of the output an error quotes

	pipeTime = 100 * time.Millisecond // wait after exit for a background child to close the output
)

// inherited lists the variables that programs get besides those of child.Environment: the
// user, the locale, proxies, certificate authorities and the places of libraries. Any other
// variable may hold a secret of the node.
var inherited = strings.Fields(`USER LOGNAME LANGUAGE LC_CTYPE LC_COLLATE LC_MESSAGES LC_NUMERIC LC_TIME
	HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY http_proxy https_proxy all_proxy no_proxy
	SSL_CERT_FILE SSL_CERT_DIR REQUESTS_CA_BUNDLE CURL_CA_BUNDLE AWS_CA_BUNDLE NODE_EXTRA_CA_CERTS
	LD_LIBRARY_PATH PYTHONPATH PYTHONHOME PYTHONUTF8 PYTHONIOENCODING VIRTUAL_ENV PERL5LIB NODE_PATH JAVA_HOME`)

// Run runs the program in a process group of its own, and kills that group when the
// timeout expires or ctx ends. If the program fails, the error wraps an *exec.ExitError
// and quotes its last line of output. If it can't be started, the error is marked as
// Unavailable.
func (p Program) Run(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	var output tail
	cmd := child.Command(ctx, pipeTime, p.Args[0], p.Args[1:]...)
	cmd.Dir = p.Dir
	cmd.Env = append(child.Environment(inherited...), p.Env...)
	cmd.Stdin = bytes.NewReader(p.Input)
	cmd.Stdout = &output
	cmd.Stderr = &output
	MarkSending(ctx)
	if err := cmd.Start(); errors.Is(err, fs.ErrPermission) {
		return Unavailable(fmt.Errorf("%w; let the node's account execute the program and its interpreter", err), 0)
	} else if err != nil {
		return Unavailable(err, 0)
	}
	err := cmd.Wait()
	switch {
	case cmd.ProcessState != nil && cmd.ProcessState.Success():
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("the program was killed after %v", p.Timeout)
	}
	text := strings.TrimSpace(Redact(string(output), p.Secrets))
	if text = text[strings.LastIndexByte(text, '\n')+1:]; text == "" {
		return err
	}
	return fmt.Errorf("%w: %s", err, logging.Quote(text[max(len(text)-quotedBytes, 0):]))
}

// Redact replaces each of the secrets in text with "***".
func Redact(text string, secrets []string) string {
	for _, secret := range secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "***")
		}
	}
	return text
}

// tail is a writer that keeps the last outputBytes.
type tail []byte

func (t *tail) Write(p []byte) (int, error) {
	*t = append(*t, p...)
	if extra := len(*t) - outputBytes; extra > 0 {
		*t = (*t)[:copy(*t, (*t)[extra:])]
	}
	return len(p), nil
}
