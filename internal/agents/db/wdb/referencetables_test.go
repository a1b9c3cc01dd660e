package wdb

import (
	"crypto/sha1"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// twins sends each request to our server and to Wazuh's, and compares the replies.
type twins struct {
	t            *testing.T
	ours, theirs *rawClient
	begun        time.Time
	replies      map[string]int // counts the replies by their first word
}

func newTwins(t *testing.T) *twins {
	theirs := newRawClient(t, reference(t))
	w := newWorld(t, Options{SQLWrites: true})
	return &twins{t: t, ours: newRawClient(t, w.socket), theirs: theirs, begun: time.Now(), replies: map[string]int{}}
}

// ask sends a request to both servers and returns the reply. If their replies differ, it
// ends the test, because all later replies may be affected.
func (p *twins) ask(request string) string {
	p.t.Helper()
	var replies [2]string
	for i, client := range []*rawClient{p.ours, p.theirs} {
		replies[i] = client.ask(request)
		for last := replies[i]; strings.HasPrefix(last, "due {"); replies[i] += "\n" + last {
			last, _ = receive(client.conn)
		}
		replies[i] = withoutNow(replies[i], p.begun)
	}
	if replies[0] != replies[1] {
		p.t.Fatalf("%s\n  ours %s\ntheirs %s", request, replies[0], replies[1])
	}
	word, _, _ := strings.Cut(replies[0], " ")
	p.replies[word]++
	return replies[0]
}

// compareTables compares all rows of an agent's tables, and their order where the API
// shows it.
func (p *twins) compareTables(prefix string) {
	p.t.Helper()
	p.ask(prefix + "sql select * from fim_entry order by full_path")
	for table := range strings.FieldsSeq(`scan_info sync_info pm_event ciscat_results sca_policy sca_scan_info sca_check
		sca_check_rules sca_check_compliance sys_osinfo sys_hwinfo sys_programs sys_hotfixes sys_processes sys_ports
		sys_netiface sys_netproto sys_netaddr vuln_cves`) {
		p.ask(prefix + "sql select * from " + table + " order by rowid")
	}
}

// check returns a synchronisation command. Half of the time it has the rows' correct
// checksum.
func (p *twins) check(g generator, prefix string) string {
	c := strings.Split(g.pick("syscheck;fim_entry where type = 'file' and;file", "fim_file;fim_entry where type = 'file' and;file",
		"fim_registry;fim_entry where type <> 'file' and;full_path", "fim_registry_key;fim_entry where type = 'registry_key' and;full_path",
		"fim_registry_value;fim_entry where type = 'registry_value' and;full_path", "syscollector_osinfo;sys_osinfo where;os_name",
		"syscollector_hwinfo;sys_hwinfo where;board_serial", "syscollector_packages;sys_programs where;item_id",
		"syscollector_hotfixes;sys_hotfixes where;hotfix", "syscollector_processes;sys_processes where;pid",
		"syscollector_ports;sys_ports where;item_id", "syscollector_network_iface;sys_netiface where;item_id",
		"syscollector_network_protocol;sys_netproto where;item_id", "syscollector_network_address;sys_netaddr where;item_id"), ";")
	begin, end, tail := g.pick("0", "1", g.key()), g.pick("9", g.key()), g.key()
	if g.oneIn(4) {
		end = begin
	}
	if c[2] == "file" {
		begin, end, tail = "/"+begin, "/"+end, "/"+tail
	}
	var rows []struct{ Checksum string }
	reply := p.ask(fmt.Sprintf("%ssql select checksum from %s %s between '%s' and '%s' order by %[3]s", prefix, c[1], c[2], begin, end))
	if err := json.Unmarshal([]byte(strings.TrimPrefix(reply, "ok ")), &rows); err != nil {
		p.t.Fatal(err)
	}
	sums := g.pick("", "wrong")
	for _, row := range rows {
		sums += row.Checksum
	}
	p.ask(prefix + "sql update sync_info set last_manager_checksum = ''") // make Wazuh read the rows, not its cached checksum
	return g.fill(c[0]+" integrity_<check_global,check_global,check_left,check_left,check_right,check_right,check_x,clear> ") +
		g.object(fmt.Sprintf(`"begin":"%s" "end":"%s"`, begin, end), "id:<5,6,7>", `tail:"`+tail+`"`,
			fmt.Sprintf(`checksum:"%x"`, sha1.Sum([]byte(sums))))
}

// Random commands on an agent's tables produce the same replies and rows as in Wazuh.
func TestReference_SameTables(t *testing.T) {
	const commands = 5000 // for each of two agents
	p, g := newTwins(t), generator{rand.New(rand.NewPCG(1, 13))}
	for id, next := range []func() string{g.currentCommand, g.oldCommand} {
		p.ask(fmt.Sprintf(`global insert-agent {"id":%d,"name":"a%[1]d","date_add":1}`, id+1))
		prefix := fmt.Sprintf("agent %03d ", id+1)
		for i := range commands {
			command := next()
			if id == 0 && g.oneIn(8) {
				command = p.check(g, prefix)
			}
			if damaged := g.damage(command); isComparable(damaged) {
				command = damaged
			}
			if p.ask(prefix+command) == "err" {
				p.ask(prefix + "close") // close the database, or Wazuh's next dbsync would reuse the refused values
			}
			if i%20 == 19 {
				p.compareTables(prefix)
			}
		}
	}
	t.Log(p.replies)
	if p.replies["err"] < commands/10 || p.replies["due"] == 0 {
		t.Errorf("the commands cover too little: %v", p.replies)
	}
}

// isComparable reports whether our answer to a damaged command should equal Wazuh's.
func isComparable(command string) bool {
	return !strings.HasPrefix(command, "sql") && !strings.HasPrefix(command, "sca update_scan_info p") &&
		!strings.Contains(command, "integrity_clearx")
}

func TestReference_SameTasks(t *testing.T) {
	p, g := newTwins(t), generator{rand.New(rand.NewPCG(2, 13))}
	for range 600 {
		p.ask("task " + g.damage(g.taskCommand()))
		p.ask("task sql select task_id, agent_id, node, module, command, status, error_message, last_update_time > 0 from tasks")
		// Make the times distinct, and independent of the clock.
		p.ask("task sql update tasks set create_time = task_id, last_update_time = iif(last_update_time, task_id * 30, null)")
	}
}
