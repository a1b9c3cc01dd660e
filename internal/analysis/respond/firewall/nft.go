package firewall

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
	"time"

	"testudo/internal/platform/child"
)

// nftTime limits one run of nft.
const nftTime = 30 * time.Second

// deleteTable also succeeds if there is no table.
const deleteTable = "add table inet testudo\ndelete table inet testudo\n"

// emptyTable replaces the table. Its chain runs before connection tracking and routing, so it
// also cuts open connections, and those that the machine forwards to containers.
const emptyTable = deleteTable + `table inet testudo {
	set blocked4 { type ipv4_addr; flags timeout; }
	set blocked6 { type ipv6_addr; flags timeout; }
	chain block {
		type filter hook prerouting priority -300; policy accept;
		ip saddr @blocked4 counter drop
		ip6 saddr @blocked6 counter drop
	}
}
`

// element returns a command for the element of an address, which must have no zone.
func element(verb string, address netip.Addr, options string) string {
	set := "blocked6"
	if address.Is4() {
		set = "blocked4"
	}
	return fmt.Sprintf("%s element inet testudo %s { %s%s }\n", verb, set, address, options)
}

// addElement blocks an address until the given time, rounded up to a second. A timeout of 0
// would never end, and nft refuses large numbers of seconds.
func addElement(address netip.Addr, until time.Time) string {
	seconds := max(int64(time.Until(until)/time.Second), 0) + 1
	return element("add", address, fmt.Sprintf(" timeout %dd%ds", seconds/86400, seconds%86400))
}

// deleteElement also succeeds if the address isn't blocked.
func deleteElement(address netip.Addr) string {
	return element("add", address, "") + element("delete", address, "")
}

// isInForce reports whether the kernel still has the table's rules, and an element for each block
// that hasn't ended.
func isInForce(ctx context.Context, blocks map[netip.Addr]time.Time) bool {
	text, err := nft(ctx, "list table inet testudo\n")
	missing, now := -bytes.Count(text, []byte(" timeout ")), time.Now()
	for _, until := range blocks {
		if until.After(now) {
			missing++
		}
	}
	return err == nil && missing <= 0 && bytes.Count(text, []byte("saddr @blocked")) == 2
}

// nft runs a script as one transaction, and returns its output. A run isn't interrupted when
// ctx ends.
func nft(ctx context.Context, script string) ([]byte, error) {
	program, err := exec.LookPath("nft")
	if err != nil {
		program = "/usr/sbin/nft" // not in every account's PATH
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), nftTime)
	defer cancel()
	cmd := child.Command(ctx, time.Second, program, "--file", "-")
	cmd.Env, cmd.Stdin = child.Environment(), strings.NewReader(script)
	text, err := cmd.CombinedOutput()
	if err != nil {
		line, _, _ := bytes.Cut(text, []byte("\n"))
		return nil, fmt.Errorf("run nft: %w %.200q", err, line)
	}
	return text, nil
}
