package fakeagent

import (
	"bytes"
	"crypto/md5" //nolint:gosec // the protocol requires MD5
	"encoding/hex"
	"hash"
	"math"
	"strconv"
	"strings"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/installation/layout"
)

// sharedSums holds the MD5 sums of the shared configuration that keep-alives report, and its commands.
type sharedSums struct {
	merged   string // sum of merged.mg, the bundle of shared files; "x" if there is none
	config   string // sum of the agent.conf inside it; "" if there is none
	commands string // the ar.conf inside it, or one that has come later
}

// sumsOf returns the sums of a merged.mg with the given content, which is nil if there is no such file.
func sumsOf(merged []byte) *sharedSums {
	if merged == nil {
		return &sharedSums{merged: "x"}
	}
	p := newPush("")
	p.add(merged)
	return p.currentSums()
}

// push is a file being received from the node. Only its checksums and its ar.conf are kept.
type push struct {
	name, sum string
	whole     hash.Hash

	// Parser state. merged.mg is a comment line followed by parts. Each part is a
	// header line "!SIZE NAME" and SIZE bytes.
	header []byte    // incomplete header of the next part
	left   int       // bytes remaining in the current part
	config hash.Hash // hash of agent.conf; nil until that part begins
	part   string    // name of the current part

	commands []byte // the start of ar.conf
}

// newPush starts receiving a file. text is the node's announcement of it: "file SUM
// NAME" and a newline.
func newPush(text string) *push {
	sum, name, _ := strings.Cut(strings.TrimPrefix(strings.TrimSuffix(text, "\n"), "file "), " ")
	p := &push{name: name, sum: sum, whole: md5.New()} //nolint:gosec // the protocol prescribes this hash
	if name == block.CommandFile {                     // the whole file is one part
		p.part = name
		p.left = math.MaxInt
	}
	return p
}

// Limits of what a push buffers, in bytes.
const (
	maxPartHeader = 4096
	maxCommands   = 16 << 10
)

func (p *push) add(content []byte) {
	_, _ = p.whole.Write(content) // never fails
	for len(content) > 0 {
		if p.left > 0 {
			n := min(p.left, len(content))
			switch p.part {
			case "agent.conf":
				_, _ = p.config.Write(content[:n])
			case block.CommandFile:
				p.commands = append(p.commands, content[:min(n, maxCommands-len(p.commands))]...)
			}
			p.left -= n
			content = content[n:]
			continue
		}
		end := bytes.IndexByte(content, '\n')
		if end < 0 {
			p.header = append(p.header, content[:min(len(content), maxPartHeader-min(len(p.header), maxPartHeader))]...)
			return
		}
		p.header = append(p.header, content[:end]...)
		content = content[end+1:]
		p.startPart(string(p.header))
		p.header = p.header[:0]
	}
}

// startPart parses a header "!SIZE NAME" and starts the part.
func (p *push) startPart(header string) {
	size, name, _ := strings.Cut(header, " ")
	n, err := strconv.Atoi(strings.TrimPrefix(size, "!"))
	if err != nil || n < 0 || !strings.HasPrefix(size, "!") {
		return // not a part header, such as the comment in the first line
	}
	p.left, p.part = n, name
	if name == "agent.conf" {
		p.config = md5.New() //nolint:gosec // the protocol prescribes this hash
	}
}

// applyTo returns the agent's sums once it has stored the received file. It returns nil if p is nil, or if
// the file is corrupt, or neither merged.mg nor ar.conf.
func (p *push) applyTo(before *sharedSums) *sharedSums {
	if p == nil || hex.EncodeToString(p.whole.Sum(nil)) != p.sum {
		return nil
	}
	switch p.name {
	case layout.MergedName:
		return p.currentSums()
	case block.CommandFile:
		return &sharedSums{merged: before.merged, config: before.config, commands: string(p.commands)}
	}
	return nil
}

// currentSums returns the checksums of the content so far.
func (p *push) currentSums() *sharedSums {
	s := &sharedSums{merged: hex.EncodeToString(p.whole.Sum(nil)), commands: string(p.commands)}
	if p.config != nil {
		s.config = hex.EncodeToString(p.config.Sum(nil))
	}
	return s
}
