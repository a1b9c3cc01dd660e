package member

import (
	"slices"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// workerCommands lists the commands that a restricted worker may send to its master
// (docs/reference/identities.md#what-a-compromised-worker-can-still-do). A new command is closed
// until it is listed here. List it only if its handler takes the node's name from the session,
// changes nothing but that node's own state, and returns no secret that the worker lacks.
// t_follow is an exception: several workers' reports of lost packets make a master hand over.
var workerCommands = []string{
	// the session itself, and transfers into the worker's own directory
	"echo", "echo-c", "testudo", "t_version", "t_follow", "t_farewell", "cancel_task",
	"new_str", "str_upd", "t_str_upd", "err_str", "new_file", "file_upd", "t_file_upd", "file_end", "t_file_end",
	// files
	"syn_i_w_m_p", "syn_i_w_m", "syn_i_w_m_e", "syn_i_w_m_r", "t_files", "t_failed",
	"t_keys", "t_keys_list", "t_keys_get",
	// makes the master skip ids, as enrolments do; see keystore.MaxReserved
	"t_used_ids",
	// makes the master ask for removed agents; see removedagents.RestrictedWorker
	"t_rm_new",
	// whether a sender's token is unknown
	"t_snd_wrong",
	// settings, and the worker's own identity
	"t_settings", "t_set_get", "t_id_self", "t_leave",
	// agents' states, groups and events
	"syn_a_w_m_p", "syn_a_w_m", "t_ag_brief",
	"syn_w_g_c", "syn_w_g_e", "syn_w_g_err", "syn_wgc_e", "syn_wgc_err", "t_gr_sub",
	"t_sightings", "t_logins", "t_dropped", "t_ask_me",
	// the data of an agent that has left a node; datamove.Keeper refuses that of a connected one
	"t_data",
	// where an agent is connected
	"t_holder",
	// the state of the nodes; t_restart gives a restricted worker only its report, and t_balance
	// also lets it drain itself
	"get_nodes", "get_health", "t_why", "t_restart", "t_balance",
	// which alerts are closed or taken, without users and notes
	"t_marks",
	// only the list of the feeds of vulnerabilities
	"t_feeds",
	// requests, whose content dapi.Guard and sendsync.Screen check, and answers to the master's requests
	"dapi", "t_dapi", "t_dapi_end", "sendsync",
	"dapi_res", "t_dapi_res", "dapi_err",
}

// closedCommands lists the operators' commands that are left out of workerCommands on purpose.
var closedCommands = []string{
	"t_alerts", "t_forget", "t_gaps", "t_history", "t_identity", "t_key",
	"t_lossy", "t_masters", "t_prune", "t_receipt", "t_senders", "t_sources", "t_upload",
}

// HasDecisionOn reports whether an operator's command is listed as either open or closed to restricted workers.
func HasDecisionOn(command string) bool {
	return slices.Contains(workerCommands, command) != slices.Contains(closedCommands, command)
}

// restrict closes the commands that aren't a worker's work, if the peer of s is restricted.
func (m *Master) restrict(s *session.Session, mux *session.Mux) {
	if s.PeerIsRestricted() {
		mux.Restrict(workerCommands, errcode.RunOnMaster(m.cfg.NodeName))
	}
}
