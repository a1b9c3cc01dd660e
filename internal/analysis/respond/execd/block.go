package execd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"time"

	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/logging"
)

const (
	// builtinFirewall is the program of the commands that go to the firewall service. No file
	// in layout.ResponseProgramsDir can have this name.
	builtinFirewall = "/" + firewall.Program
	// defaultBlock is the duration of a block whose response has no timeout.
	defaultBlock = 24 * time.Hour
)

// alertOf returns the alert in a program's input.
func alertOf(input string) cjson.Value {
	root, _ := new(cjson.Document).Parse(input)
	return root.Get("parameters").Get("alert")
}

// sourceOf returns the srcip of an alert. It accepts neither a name nor a network.
func sourceOf(alert cjson.Value) (netip.Addr, error) {
	text := alert.Get("data").Get("srcip").Text()
	address, err := netip.ParseAddr(text)
	if err != nil || address.Zone() != "" {
		return address, fmt.Errorf("the alert's srcip %.64q isn't one IP address", text)
	}
	return address.Unmap(), nil
}

// block has the firewall service block the source of a command's alert, or prolong its block.
func (r *runner) block(ctx context.Context, c command) {
	alert := alertOf(c.input("add"))
	rule := slog.String("rule", logging.Cut(alert.Get("rule").Get("id").Text()))
	refuse := func(line string) {
		r.s.refused.Add(1)
		r.refusals.Log(r.s.c.Log, slog.LevelWarn, line, rule)
	}
	address, err := sourceOf(alert)
	if err != nil {
		refuse(fmt.Sprintf("Refused to block: %v.", err))
		return
	}
	c.timeout = cmp.Or(c.timeout, defaultBlock)
	key := r.keyOf([]string{address.String()})
	repeated, err := r.schedule(c, key)
	if err != nil {
		r.fail("Can't block an address.", err)
		return
	}
	p := r.pending[key]
	duration := max(time.Until(p.due), time.Millisecond)
	reply, err := r.askFirewall(ctx, firewall.Request{Address: address, Duration: duration})
	if reply.Remaining > duration { // a longer block from before this process started
		p.due = time.Now().Add(reply.Remaining)
	}
	switch {
	case err != nil:
		r.fail("Can't block an address.", fmt.Errorf("%s: %w", address, err))
	case reply.Refusal != "":
		refuse(fmt.Sprintf("Refused to block %s: %s.", address, reply.Refusal))
	case reply.WasBlocked:
		r.s.repeated.Add(1)
	default:
		r.s.done.Add(1)
		r.s.c.Log.Info("Blocked an address.", slog.Any("address", address), slog.Duration("for", duration.Round(time.Second)), rule)
	}
	if !repeated && (err != nil || reply.Refusal != "") {
		r.forget(key, p)
	}
}

// unblock ends the block that a command has caused. A service that isn't running has lifted
// its blocks, or has left them to the kernel's timeouts.
func (r *runner) unblock(ctx context.Context, input string) error {
	address, err := sourceOf(alertOf(input))
	if err == nil {
		_, err = r.askFirewall(ctx, firewall.Request{Address: address})
	}
	if err == nil {
		r.s.c.Log.Info("Unblocked an address.", slog.Any("address", address))
	} else if errors.Is(err, firewall.ErrNotRunning) {
		return nil
	}
	return err
}

func (r *runner) askFirewall(ctx context.Context, request firewall.Request) (firewall.Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, r.s.c.Settings().TimeLimit)
	defer cancel()
	return firewall.Ask(ctx, r.s.c.Home, request)
}
