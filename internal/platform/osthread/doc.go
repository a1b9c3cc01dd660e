// Package osthread gives a goroutine a thread whose user or namespaces it may change. It needs Linux.
package osthread
