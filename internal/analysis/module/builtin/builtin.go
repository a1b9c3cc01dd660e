// Package builtin dispatches each message from an agent's module to its built-in decoder,
// chosen by the message's first byte (docs/reference/modules.md).
package builtin

import (
	"context"
	"errors"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/ciscat"
	"testudo/internal/analysis/module/dbsync"
	"testudo/internal/analysis/module/fim"
	"testudo/internal/analysis/module/hostinfo"
	"testudo/internal/analysis/module/rootcheck"
	"testudo/internal/analysis/module/sca"
	"testudo/internal/analysis/module/syscollector"
	"testudo/internal/analysis/module/upgrade"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/installation/config"
)

// Options configures a Set.
type Options struct {
	Env      module.Env
	Settings *config.Analysis
	Home     string // installation directory; if "", no files are written
}

// Set holds the state shared by the decoders of all analysis workers.
type Set struct {
	o     Options
	hosts *hostinfo.Decoder
}

// New returns a Set.
func New(o Options) *Set {
	hosts := hostinfo.New(o.Home)
	hosts.Wait = o.Env.WaitMemory
	return &Set{o: o, hosts: hosts}
}

// Hosts returns the decoder of port scans.
func (s *Set) Hosts() *hostinfo.Decoder { return s.hosts }

// Worker returns a decoder for all kinds of messages. It is not safe for concurrent use.
func (s *Set) Worker() module.Decoder {
	return s.worker(fim.New(s.o.Env, s.o.Settings.FileIntegrity), syscollector.New(s.o.Env))
}

func (s *Set) worker(files *fim.Decoder, inventory *syscollector.Decoder) *byKind {
	return &byKind{s, files, inventory, map[byte]module.Decoder{
		'3': s.hosts,
		'5': dbsync.New(s.o.Env),
		'8': files,
		'9': rootcheck.New(s.o.Env),
		'd': inventory,
		'e': ciscat.New(s.o.Env),
		'f': winevent.New(),
		'p': sca.New(s.o.Env),
		'u': upgrade.New(s.o.Env),
	}}
}

// byKind maps the first byte of a message to its decoder.
type byKind struct {
	set       *Set
	files     *fim.Decoder
	inventory *syscollector.Decoder
	decoders  map[byte]module.Decoder
}

// Fork returns a decoder with buffers of its own, which shares the knowledge of k about agents'
// scans. The two must not run at the same time.
func (k *byKind) Fork() module.Decoder {
	return k.set.worker(k.files.Fork(), k.inventory.Fork())
}

// Decode implements module.Decoder. It leaves events of other kinds unchanged.
func (k *byKind) Decode(ctx context.Context, e *event.Event) (toRules bool, err error) {
	d := k.decoders[e.Kind]
	switch {
	case d == nil:
		return true, nil
	case e.AgentID == "" || strings.Trim(e.AgentID, "0123456789") != "": // prevent injection: decoders put the id into database requests unescaped
		return false, errors.New("the agent id is not a number")
	}
	return d.Decode(ctx, e)
}
