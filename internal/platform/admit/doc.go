// Package admit bounds the work that clients can give a server, so that no client
// can shut out the others.
//
//   - [Slots] limits how many requests run at once. Further requests wait, and
//     clients are served round-robin.
//   - [Quota] counts the requests and bytes that each client holds. It never waits:
//     a request either fits or is refused.
//   - [Conns] limits open connections and picks the idlest one for eviction.
package admit
