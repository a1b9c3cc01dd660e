package agenttable

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"strings"
)

// Wazuh's syntax errors use two names for the configuration assessment.
const (
	scaLongName  = "Security Configuration Assessment"
	scaShortName = "configuration assessment"
)

// runSCA executes a command on the tables of the security configuration assessment.
// ParseCheckCommand must know every command that changes the results in sca_check.
func runSCA(s *session, command string) string {
	action, args, found := strings.Cut(command, " ")
	if !found {
		return syntaxError(scaLongName, action)
	}
	switch action {
	case "query":
		return foundOrNot(s.first(`SELECT result FROM sca_check WHERE id = ?1`, integer(leadingInt(args))))
	case "query_scan":
		return foundOrNot(s.first(`SELECT hash || ' ' || id FROM sca_scan_info WHERE policy_id = ?1`, text(args)))
	case "query_policy":
		return foundOrNot(s.first(`SELECT id FROM sca_policy WHERE id = ?1`, text(args)))
	case "query_policy_sha256":
		return foundOrNot(s.first(`SELECT hash_file FROM sca_policy WHERE id = ?1`, text(args)))
	case "query_policies":
		ids := s.column(`SELECT id FROM sca_policy`)
		return foundOrNot(strings.Join(ids, ","), len(ids) > 0)
	case "query_results":
		return foundOrNot(hashResults(s, args))
	case "insert":
		return insertCheck(s, args)
	case "delete_policy":
		s.exec(`DELETE FROM sca_policy WHERE id = ?1`, text(args))
		s.exec(`DELETE FROM sca_scan_info WHERE policy_id = ?1`, text(args))
	case "delete_check":
		s.exec(`DELETE FROM sca_check WHERE policy_id = ?1`, text(args))
		deleteOrphans(s)
	case "delete_check_distinct":
		policy, scan, found := strings.Cut(args, "|")
		if !found {
			return syntaxError(scaLongName, policy)
		}
		s.exec(`DELETE FROM sca_check WHERE policy_id = ?1 AND scan_id <> ?2`, text(policy), integer(optionalInt(scan)))
		deleteOrphans(s)
	default:
		if w := scaWrites[action]; w != nil {
			return w.run(s, args)
		}
		return syntaxError("Rootcheck", action) // Wazuh's wording
	}
	return "ok"
}

func foundOrNot(result string, found bool) string {
	if found {
		return "ok found " + result
	}
	return "ok not found"
}

// hashResults returns the SHA-256 of a policy's results, computed as the agent does, and
// whether the policy has any checks.
func hashResults(s *session, policy string) (hash string, found bool) {
	results := s.column(`SELECT result FROM sca_check WHERE policy_id = ?1 ORDER BY id`, text(policy))
	sum := sha256.Sum256([]byte(strings.ReplaceAll(strings.Join(results, ":"), notApplicable, "")))
	return hex.EncodeToString(sum[:]), len(results) > 0
}

// deleteOrphans deletes the rules and compliance requirements that belong to no check.
func deleteOrphans(s *session) {
	s.exec(`DELETE FROM sca_check_compliance WHERE id_check NOT IN (SELECT id FROM sca_check)`)
	s.exec(`DELETE FROM sca_check_rules WHERE id_check NOT IN (SELECT id FROM sca_check)`)
}

// notApplicable is the result stored for a check whose message doesn't include a result.
const notApplicable = "not applicable"

// checkMembers lists the members of a check in the order of insertCheck's parameters.
var checkMembers = [...]string{
	"id", "title", "result", "description", "rationale", "remediation", "references", "file", "condition",
	"directory", "process", "registry", "command", "reason",
}

// readCheck returns insertCheck's parameters for the agent's JSON message, and whether
// the message is valid.
func readCheck(message string) (args []value, ok bool) {
	var m [3]member
	_, ok = readMembers(message, []string{"id", "policy_id", "check"}, m[:])
	var check [len(checkMembers)]member
	m[2].read(checkMembers[:], check[:])
	scan, policy, id, title, result := clamp32(m[0]), m[1], clamp32(check[0]), check[1], &check[2]
	if result.kind == absent {
		*result = member{jsonString, notApplicable}
	}
	ok = ok && (scan != 0 || m[0].isNumber()) && (id != 0 || check[0].isNumber()) && policy.isString() && title.isString()
	args = append(make([]value, 0, len(checkMembers)+2), integer(id))
	for _, c := range check[1:] {
		ok = ok && (c.isString() || c.kind == absent)
		args = append(args, c.textOrNull())
	}
	return append(args, integer(scan), text(policy.text)), ok
}

// insertCheck stores a check from the agent's JSON message, unless its id exists.
func insertCheck(s *session, message string) string {
	args, ok := readCheck(message)
	if !ok {
		return syntaxError(scaLongName, message)
	}
	s.exec(`INSERT OR IGNORE INTO sca_check (id, title, result, description, rationale, remediation, "references",
		file, condition, directory, process, registry, command, reason, scan_id, policy_id)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`, args...)
	return "ok"
}

// clamp32 clamps a check's id to 32 bits, as the analysis does in its other commands.
func clamp32(id member) int64 { return max(math.MinInt32, min(id.integer(), math.MaxInt32)) }

// scaWrite is a command whose arguments, separated by bars, are the parameters of one
// statement.
type scaWrite struct {
	// types has one letter for each argument: t for text, i for an integer, and o for
	// an integer that is -1 if missing.
	types string
	// longName selects the wording of syntax errors, to match Wazuh's. If one of the first
	// longName separators is missing, the error uses scaLongName, otherwise scaShortName.
	longName  int
	statement string
}

var scaWrites = map[string]*scaWrite{
	"update":            {"itto", 3, `UPDATE sca_check SET result = ?2, reason = ?3, scan_id = ?4 WHERE id = ?1`},
	"insert_rules":      {"itt", 1, `INSERT OR IGNORE INTO sca_check_rules (id_check, type, rule) VALUES (?, ?, ?)`},
	"insert_compliance": {"itt", 1, `INSERT OR IGNORE INTO sca_check_compliance (id_check, key, value) VALUES (?, ?, ?)`},
	"insert_policy": {"tttttt", 5, `INSERT INTO sca_policy (name, file, id, description, "references", hash_file)
		VALUES (?, ?, ?, ?, ?, ?)`},
	"insert_scan_info": {"oootooooot", 0, `INSERT INTO sca_scan_info (start_scan, end_scan, id, policy_id, pass, fail,
		invalid, total_checks, score, hash) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`},
	"update_scan_info": {"to", 0, `UPDATE sca_scan_info SET end_scan = ?2 WHERE policy_id = ?1`},
	// As in Wazuh, the end of the scan (?3) is also stored as its start.
	"update_scan_info_start": {"toooooooot", 0, `UPDATE sca_scan_info SET start_scan = ?3, end_scan = ?3, id = ?4,
		pass = ?5, fail = ?6, invalid = ?7, total_checks = ?8, score = ?9, hash = ?10 WHERE policy_id = ?1`},
}

func (w *scaWrite) run(s *session, args string) string {
	const maxArgs = 10
	parts := make([]string, maxArgs)[:len(w.types)]
	if n := splitBars(args, parts); n < len(parts) {
		if n <= w.longName {
			return syntaxError(scaLongName, parts[n-1])
		}
		return syntaxError(scaShortName, parts[n-1])
	}
	var values [maxArgs]value
	for i, part := range parts {
		switch w.types[i] {
		case 't':
			values[i] = text(part)
		case 'i':
			values[i] = integer(leadingInt(part))
		default:
			values[i] = integer(optionalInt(part))
		}
	}
	return okOr(s.exec(w.statement, values[:]...), "err Cannot save configuration assessment information.")
}
