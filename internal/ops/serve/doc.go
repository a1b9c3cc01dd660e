// Package serve runs a node, a witness or a helper for active responses in this process, with its
// lock, account and log.
package serve
