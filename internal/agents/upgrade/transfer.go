package upgrade

import (
	"context"
	"crypto/sha1" //nolint:gosec // agents answer with SHA-1; they also verify a signature
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"testudo/internal/installation/agent"
)

// openAttempts is the maximum number of times that an agent is asked to open the package
// file.
const openAttempts = 10

// maxChunk is the size of the largest chunk that, once Base64-encoded, fits into a message
// to an agent. The chunk_size setting may be larger.
const maxChunk = 45 << 10

// transfer sends one package to one agent (docs/reference/agents.md#steps-of-an-upgrade).
type transfer struct {
	ask   func(ctx context.Context, id agent.ID, request []byte) ([]byte, error)
	agent agent.ID
	plain bool   // the agent is older than firstWithJSON
	file  string // the package's name on the agent
}

// run sends the package in chunks of the given size, and starts the installer.
func (t *transfer) run(ctx context.Context, content io.Reader, chunk int, installer string) (err error) {
	if _, err := t.plainCommand(ctx, "lock_restart -1"); err != nil {
		return fmt.Errorf("%w: %w", errSendLock, err)
	}
	for range openAttempts {
		if _, err = t.command(ctx, "open", "wb "+t.file, map[string]any{"mode": "wb"}); err == nil {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errSendOpen, err)
	}
	hash := sha1.New() //nolint:gosec // see the import
	if err := t.write(ctx, io.TeeReader(content, hash), chunk); err != nil {
		return fmt.Errorf("%w: %w", errSendWrite, err)
	}
	if _, err := t.command(ctx, "close", t.file, map[string]any{}); err != nil {
		return fmt.Errorf("%w: %w", errSendClose, err)
	}
	if err := t.expect(ctx, hex.EncodeToString(hash.Sum(nil)), "sha1", t.file, map[string]any{}); err != nil {
		return fmt.Errorf("%w: %w", errSendChecksum, err)
	}
	if err := t.expect(ctx, "0", "upgrade", t.file+" "+installer, map[string]any{"installer": installer}); err != nil {
		return fmt.Errorf("%w: %w", errSendInstall, err)
	}
	return nil
}

func (t *transfer) write(ctx context.Context, content io.Reader, size int) error {
	buffer := make([]byte, min(size, maxChunk))
	for {
		n, err := io.ReadFull(content, buffer)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
			return err
		}
		plain := fmt.Sprintf("%d %s %s", n, t.file, buffer[:n])
		if _, err := t.command(ctx, "write", plain, map[string]any{"buffer": buffer[:n], "length": n}); err != nil {
			return err
		}
	}
}

// expect is like command, but fails unless the agent answers want.
func (t *transfer) expect(ctx context.Context, want, name, plain string, members map[string]any) error {
	got, err := t.command(ctx, name, plain, members)
	if err == nil && !strings.EqualFold(strings.TrimSpace(got), want) {
		return fmt.Errorf("the agent answered %.100q instead of %q", got, want)
	}
	return err
}

// command sends a command and returns the text of the agent's answer. Agents older than
// firstWithJSON get the string plain as the arguments. Newer agents get a JSON object with
// the given members and the package's file name.
func (t *transfer) command(ctx context.Context, name, plain string, members map[string]any) (string, error) {
	if t.plain {
		return t.plainCommand(ctx, name+" "+plain)
	}
	if t.file != "" {
		members["file"] = t.file
	}
	answer, err := t.ask(ctx, t.agent, append([]byte("upgrade "), encode(map[string]any{"command": name, "parameters": members})...))
	if err != nil {
		return "", err
	}
	var result struct {
		Error   *int
		Message string
	}
	if json.Unmarshal(answer, &result) != nil || result.Error == nil || *result.Error != 0 {
		return "", fmt.Errorf("the answer was %.200q", answer)
	}
	return result.Message, nil
}

func (t *transfer) plainCommand(ctx context.Context, text string) (string, error) {
	answer, err := t.ask(ctx, t.agent, []byte("com "+text))
	if err != nil {
		return "", err
	}
	word, rest, _ := strings.Cut(string(answer), " ")
	if word != "ok" {
		return "", fmt.Errorf("the answer was %.200q", answer)
	}
	return rest, nil
}
