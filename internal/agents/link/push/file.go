package push

import (
	"crypto/md5" //nolint:gosec // the protocol requires MD5
	"errors"
	"fmt"
	"slices"

	"testudo/internal/installation/agent"
)

// fileEnd is the last message of a file.
const fileEnd = "#!-close file "

// fileHeader returns the first message of a file.
func fileHeader(sum, name string) []byte { return fmt.Appendf(nil, "#!-up file %s %s\n", sum, name) }

// ErrBusy is returned by SendFile while the agent's merged.mg is on its way, because an agent
// receives only one file at a time.
var ErrBusy = errors.New("the agent is receiving its shared files")

// SendFile replaces one small file in an agent's shared directory, until the agent unpacks its next
// merged.mg. Unlike a merged.mg, the file doesn't make the agent restart. SendFile doesn't block.
func (p *Pusher) SendFile(id agent.ID, name string, content []byte) error {
	sum := fmt.Sprintf("%x", md5.Sum(content)) //nolint:gosec // the protocol requires MD5
	messages := [][]byte{fileHeader(sum, name)}
	messages = slices.AppendSeq(messages, slices.Chunk(content, pieceSize))
	messages = append(messages, []byte(fileEnd))

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.busy[id.String()] != nil {
		return ErrBusy
	}
	for _, message := range messages {
		if err := p.sender.Send(id.String(), message); err != nil {
			return err
		}
	}
	return nil
}
