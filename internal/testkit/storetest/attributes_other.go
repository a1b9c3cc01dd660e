//go:build !linux

package storetest

import "syscall"

func attributes() *syscall.SysProcAttr { return nil }
