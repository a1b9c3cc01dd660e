//go:build !linux

package agentdb

import "context"

// openedBy always returns "": only on Linux can it find the processes that have a file
// open.
func openedBy(context.Context, string) string { return "" }
