package ingesttoken

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"testudo/internal/analysis/input/httpinput"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

type stored struct {
	Version int    `json:"version"`
	Tokens  tokens `json:"tokens"`
}

var file = statefile.File[stored]{Name: layout.Senders, Mode: 0o600, Version: 1}

// tableUnusable means that the node can't read or write its copy of the senders' tokens
// (docs/reference/http-input.md#tokens).
var tableUnusable = status.Declaration{
	Name:     "senders-unusable",
	Severity: status.Warning,
	Title:    "The file of the senders' tokens is unusable",
}

const (
	// askTime is how long a node waits for another.
	askTime = 3 * time.Second
	// checksPerSecond limits the work that wrong tokens can cause on the master.
	checksPerSecond = 20
)

var errUncertain = errors.New("this node doesn't know the token, and can't check it with the master now; try again")

// judge reports whether the master certainly has no token with this hash.
type judge func(ctx context.Context, hash string) bool

// Table is a node's copy of the tokens. It outlives the node's roles, and is safe for concurrent use.
type Table struct {
	home   confine.Dir
	health *status.Board
	checks *rate.Limiter

	writing sync.Mutex // held from reading the tokens until their replacement
	failure error      // why the file may differ from the tokens; guarded by writing

	mu      sync.Mutex
	tokens  tokens // never modified, only replaced
	changed wakeup.Broadcast
	judge   *judge // nil without a master
}

// Open reads a home's table. If that fails, it raises a condition, and the table is empty.
func Open(home confine.Dir, health *status.Board) *Table {
	content, err := statefile.Load(home, file)
	t := &Table{
		home:   home,
		health: health,
		checks: rate.NewLimiter(checksPerSecond, checksPerSecond),
		tokens: content.Tokens,
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.failure = err
		health.Raise(tableUnusable, fmt.Sprintf("The HTTP input asks all senders to try again later: %v.", err), repairAdvice)
	}
	return t
}

const repairAdvice = "On a fixed master, copy the file from a worker or a backup, or delete it, and restart the node. " +
	"Other nodes get it from their master."

// current returns the tokens, and a channel that is closed at their next change.
func (t *Table) current() (tokens, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.tokens, t.changed.Next()
}

func (t *Table) set(next tokens) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !maps.Equal(t.tokens, next) {
		t.tokens = next
		t.changed.Notify()
	}
}

// save writes the file, unless it has these tokens. The caller holds t.writing.
func (t *Table) save(next tokens) error {
	if now, _ := t.current(); t.failure == nil && maps.Equal(now, next) {
		return nil
	}
	return statefile.Save(t.home, file, stored{file.Version, next})
}

// follow takes over tokens that are decided elsewhere, even if it can't save them. The caller holds t.writing.
func (t *Table) follow(next tokens) error {
	t.failure = t.save(next)
	t.set(next)
	if t.failure != nil {
		t.health.Raise(tableUnusable, fmt.Sprintf("Can't save the senders' tokens: %v.", t.failure),
			"Free disk space, or make the file writable for the node's account.")
		return t.failure
	}
	t.health.Clear(tableUnusable)
	return nil
}

// consult lets j decide on unknown tokens, and blocks until ctx ends.
func (t *Table) consult(ctx context.Context, j judge) {
	t.mu.Lock()
	t.judge = &j
	t.mu.Unlock()
	<-ctx.Done()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.judge == &j {
		t.judge = nil
	}
}

// Identify implements httpinput.Config.Identify. Only an unknown token needs the master.
func (t *Table) Identify(ctx context.Context, secret string) (httpinput.Sender, error) {
	hash := hashOf(secret)
	t.mu.Lock()
	found, isKnown := t.tokens[hash]
	isWrong := t.judge
	t.mu.Unlock()
	switch {
	case isKnown && found.isValid():
		return found.Sender, nil
	case isKnown || !strings.HasPrefix(secret, tokenPrefix):
		return found.Sender, httpinput.ErrToken
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	if isWrong != nil && t.checks.Allow() && (*isWrong)(ctx, hash) {
		return httpinput.Sender{}, httpinput.ErrToken
	}
	return httpinput.Sender{}, errUncertain
}

// Restored returns the file that a restore writes into the home dir: the home's own, merged with the
// archived text. It returns nil if the home has no readable file.
func Restored(dir string, archived []byte) []byte {
	own, err := statefile.LoadFrom(dir, file)
	if err != nil {
		return nil
	}
	old, _ := statefile.Decode(file, archived) // the archive may have none
	merged := own.Tokens.merged(old.Tokens)
	text, _ := statefile.Encode(file, stored{file.Version, merged}) // can't fail
	return text
}
