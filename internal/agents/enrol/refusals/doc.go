// Package refusals finds the machines that the enrolment port or the agents' port turns away again and again
// (docs/reference/agents.md#refused-machines). Each node counts its refusals in a [Table]. A [Judge] adds up the tables
// of all nodes, and words the health conditions.
//
// Nothing is stored, because a refused machine keeps trying. Nodes exchange durations instead of timestamps, so a
// wrong clock does no harm.
//
// # How agents retry
//
// The thresholds in judge.go follow from these habits of agents:
//
//   - An agent without a key tries to enrol at each server, and then pauses for 5 s. Each further pause is 5 s longer,
//     up to 60 s.
//   - An agent with a key tries to connect max_retries times, retry_interval apart; by default, five times in 40 s. It
//     then asks that server for a new key, with the hash of its old one, and goes on to the next server.
//
// # Strangers
//
// A table tells 128 machines apart for each reason. If there are more, the address with the most machines gives way
// first, and among its machines the one that has been trying for the shortest time. So strangers can't displace a
// machine that keeps trying.
package refusals
