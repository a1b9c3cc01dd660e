//go:build !linux

package lowport

import "syscall"

// Setuid is syscall.Setuid, because only Linux has capabilities.
func Setuid(uid int) error { return syscall.Setuid(uid) }

// IsDeniedTo returns false, because the rights of another process are unknown.
func IsDeniedTo(int) bool { return false }
