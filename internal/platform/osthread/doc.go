// Package osthread gives a goroutine a thread whose user, namespaces or priority it may change. It needs Linux.
package osthread
