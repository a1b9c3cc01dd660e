//go:build !linux

package agentdb

import "context"

// openedBy would name a process that has the file open; here no way is known to
// see that.
func openedBy(context.Context, string) string { return "" }
