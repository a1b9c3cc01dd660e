package wdb

import (
	"bytes"
	"context"
	"strings"
	"time"

	"testudo/internal/installation/agent"
)

// requestBytes is the maximum size of a request (docs/internals/agentdb.md#messages).
const requestBytes = 65536

// cleanRequest strips one trailing NUL or line feed from a message, and cuts the rest
// at its first NUL. line is true if the message ended with a line feed, in which case
// the reply must end with one too.
func cleanRequest(message []byte) (text string, line bool) {
	switch n := len(message) - 1; message[n] {
	case 0:
		message = message[:n]
	case '\n':
		message, line = message[:n], true
	}
	message, _, _ = bytes.Cut(message, []byte{0})
	return string(message), line
}

// cut splits text at the first space that isn't escaped by a backslash.
func cut(text string) (word, rest string, found bool) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case ' ':
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}

// words splits arguments at runs of spaces.
func words(args string) []string {
	return strings.FieldsFunc(args, func(r rune) bool { return r == ' ' })
}

// verb is one command on a database, such as "insert-agent" in "global insert-agent
// ...".
type verb struct {
	name  string
	group string // the verb's category in the getstats reply; a dot separates a subcategory
	flags verbFlags
	do    func(ctx context.Context, args string) reply
	// doAgent is set instead of do for a verb that needs the agent id of the request.
	doAgent func(ctx context.Context, id agent.ID, args string) reply
}

// verbFlags are the options of a verb.
type verbFlags uint8

const (
	argsOptional verbFlags = 1 << iota // the verb may be sent without arguments
	slow                               // the verb's timeout is multiplied by slowTimes
)

const slowTimes = 20

// actor holds the commands (verbs) of one database. The first word of a request, such
// as "global", selects the actor.
type actor struct {
	verbs   []verb
	byName  map[string]int
	stats   *actorStats
	timeout time.Duration // timeout of a request
	opens   bool          // whether the getstats reply has a figure "open" for this actor
	// dispatch, if set, handles requests in place of [actor.answer]. rest is the
	// request without its first word.
	dispatch func(ctx context.Context, rest string) reply
}

func (s *Server) newActor(verbs []verb) *actor {
	a := &actor{
		verbs: verbs, byName: make(map[string]int, len(verbs)), stats: newActorStats(len(verbs)), timeout: s.o.QueryTime,
	}
	for i, v := range verbs {
		a.byName[v.name] = i
	}
	return a
}

// answer runs the verb at the start of text. id is the agent that the request is about,
// or 0.
func (a *actor) answer(ctx context.Context, id agent.ID, text string) reply {
	name, args, found := cut(text)
	i, known := a.byName[name]
	if !known || !found && a.verbs[i].flags&argsOptional == 0 {
		return badQuery(name)
	}
	v, limit := &a.verbs[i], a.timeout
	if v.flags&slow != 0 {
		limit *= slowTimes
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	defer a.stats.begin(i)()
	if v.doAgent != nil {
		return v.doAgent(ctx, id, args)
	}
	return v.do(ctx, args)
}

// answer returns the reply to a request (docs/internals/agentdb.md#requests).
// actorName is the label for the metrics: the request's first word, "json" or "none".
func (s *Server) answer(ctx context.Context, text string) (r reply, actorName string) {
	if strings.HasPrefix(text, "{") {
		return s.jsonCommand(text), "json"
	}
	text = strings.TrimLeft(text, " \n")
	word, rest, found := cut(text)
	if !found {
		return badQuery(word), "none"
	}
	a, known := s.actors[word]
	if !known {
		return fail("Invalid DB query actor: '" + word[:min(len(word), 32)] + "'"), "none"
	}
	a.stats.received.Add(1)
	if a.dispatch != nil {
		return a.dispatch(ctx, rest), word
	}
	return a.answer(ctx, 0, rest), word
}
