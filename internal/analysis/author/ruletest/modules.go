package ruletest

import (
	"io"
	"log/slog"

	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/builtin"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/installation/config"
)

// source is a kind of message: its first byte, and the location with which agents send it.
type source struct {
	kind     byte
	location string
}

// logLines is the default message source, for plain log lines. A test case selects another
// source with the key "module".
var logLines = source{'1', "/var/log/test"}

// eventChannel is the source of Windows events.
var eventChannel = source{'f', winevent.Location}

// sources holds the allowed values of the key "module".
var sources = map[string]source{
	none: logLines, "syscheck": {'8', "syscheck"}, "syscollector": {'d', "syscollector"}, "sca": {'p', "sca"}, "rootcheck": {'9', "rootcheck"},
	"ciscat": {'e', "wodle_cis-cat"}, "eventchannel": eventChannel, "hostinfo": {'3', "/var/log/nmap"},
}

// Database is the agent database of one test case.
type Database interface {
	module.Database
	io.Closer
}

// newModules returns decoders for the module messages of one case.
func newModules(settings *config.Analysis, db Database) module.Decoder {
	env := module.Env{Database: db, Sender: nowhere{}, Log: slog.New(slog.DiscardHandler)}
	return builtin.New(builtin.Options{Env: env, Settings: settings}).Worker()
}

// nowhere is a module.Sender that discards all messages.
type nowhere struct{}

func (nowhere) Send(module.Socket, string) {}
