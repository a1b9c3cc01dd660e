// Package udpsock reads the kernel's statistics for UDP sockets.
package udpsock
