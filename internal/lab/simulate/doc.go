// Package simulate puts the load of many fake agents on a real cluster. It has three
// independent simulations.
//
// [Simulation] writes agent states into the nodes' databases, as Wazuh's daemons do for
// real agents, and measures how long the nodes take to agree. Its agents are registered
// like real ones: the keys go into the master's etc/client.keys, the rows into the
// master's database, and the groups into directories below etc/shared. For a node given
// only by its database socket, rows and groups are inserted directly. Simulated agents
// and groups are marked by their [Name], a key prefix and a line in agent.conf.
// Unmarked ones are never changed or removed.
//
// Call [Simulation.Prepare], [Simulation.Run], [Simulation.Settle] and
// [Simulation.Report] in that order. Run sends keep-alives and makes some agents move,
// disconnect, return and change groups. Settle waits until all nodes agree.
//
// [Enrolment] requests real keys from enrolment ports at a given rate. Its agents are
// marked by their names.
//
// [Fleet] connects agents to the nodes' agent ports, sends numbered events and checks
// that each arrives exactly once.
package simulate
