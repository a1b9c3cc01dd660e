// Package bench measures whole clusters of real processes over loopback. Where it can,
// it measures a baseline in the same run: the same work without Testudo.
package bench
