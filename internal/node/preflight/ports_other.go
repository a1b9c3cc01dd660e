//go:build !linux

package preflight

// listeningPorts always returns nil, because finding the owner of a port needs Linux's /proc.
func listeningPorts(int) map[socketPort]bool { return nil }
