package replay

// samples holds valid messages of every kind, without the "KIND:LOCATION:" prefix. The
// messages of each list are valid in the order given.
var samples = map[byte]struct {
	place    string
	messages []string
}{
	'8': {"syscheck", []string{
		`{"type":"scan_start","data":{"timestamp":1700000000}}`,
		`{"type":"event","data":{"path":"/etc/a","version":2,"mode":"whodata","type":"modified","timestamp":1700000001,"hard_links":["/etc/b"],"tags":"x,y",` +
			`"attributes":{"type":"file","size":12,"perm":"rw-r--r--","uid":"0","user_name":"root","inode":5,"mtime":1700000001,"hash_md5":"m2","checksum":"c1"},` +
			`"changed_attributes":["size","md5"],"old_attributes":{"type":"file","size":10,"hash_md5":"m1"},"content_changes":"1c1",` +
			`"audit":{"user_id":"0","user_name":"root","process_name":"/bin/vi","process_id":77,"ppid":1}}}`,
		`{"type":"event","data":{"path":"HKEY_LOCAL_MACHINE\\Software\\x","index":"i1","version":3,"mode":"scheduled","type":"added","arch":"[x64]","timestamp":1700000002,` +
			`"attributes":{"type":"registry_key","perm":{"S-1-5-18":{"name":"SYSTEM","allowed":["delete","read_control"],"denied":["write_dac"]}},"checksum":"c2"}}}`,
		`{"type":"event","data":{"path":"HKEY_LOCAL_MACHINE\\Software\\x","index":"i2","version":3,"type":"deleted","arch":"[x32]","value_name":"Run","timestamp":1700000003,` +
			`"attributes":{"type":"registry_value","value_type":"REG_SZ","size":4,"checksum":"c3"}}}`,
		"syscheck-db-completed",
		"10:33188:0:0:m1:s1:root:root:1700000000:5:h1: /etc/old",
		`12:|S-1-5-32,0,2032127:0:0:m2:s2:bob:staff:1700000009:6:h2:32!0:root:0:root:/bin/v\ i:0:root:0:root:-:77:tag:: /etc/old` + "\n1c1",
		"-1 /etc/old",
	}},
	'5': {"syscheck", []string{
		`{"component":"fim_file","type":"state","data":{"index":"/a","timestamp":1700000000,"attributes":{"type":"file","size":1,"checksum":"c1"}}}`,
		`{"component":"fim_file","type":"integrity_check_global","data":{"id":1,"begin":"/a","end":"/z","checksum":"s"}}`,
		`{"component":"fim_registry_key","type":"integrity_check_left","data":{"id":1,"begin":"a","end":"m","tail":"n","checksum":"s"}}`,
		`{"component":"syscollector_hotfixes","type":"state","data":{"attributes":{"hotfix":"KB1","checksum":"c1"},"index":"KB1"}}`,
		`{"component":"syscollector_ports","type":"integrity_clear","data":{"id":2}}`,
	}},
	'd': {"syscollector", []string{
		`{"type":"dbsync_packages","operation":"INSERTED","data":{"name":"curl","version":"8.0","architecture":"amd64","format":"deb","size":500,"checksum":"c1","item_id":"i1"}}`,
		`{"type":"dbsync_network_address","operation":"DELETED","data":{"iface":"eth0","proto":0,"address":"10.0.0.5","checksum":"c2","item_id":"i2"}}`,
		`{"type":"network","ID":7,"timestamp":"2020/01/01 00:00:00","iface":{"name":"eth0","MTU":1500,"IPv4":{"address":["10.0.0.5"],"netmask":["255.0.0.0"],"DHCP":"enabled"}}}`,
		`{"type":"process","ID":7,"timestamp":"2020/01/01 00:00:00","process":{"pid":1,"name":"init","argvs":["a","b"]}}`,
		`{"type":"hardware","ID":7,"timestamp":"2020/01/01 00:00:00","inventory":{"board_serial":"b","cpu_MHz":2400.5}}`,
		`{"type":"process_end","ID":7}`,
	}},
	'p': {"sca", []string{
		`{"type":"check","id":5,"policy":"Policy","policy_id":"p1","check":{"id":100,"title":"T","compliance":{"cis":"1.1,1.2"},"rules":["f:/a -> r:x"],"file":"/a,/b","result":"failed"}}`,
		`{"type":"summary","scan_id":5,"name":"Policy","policy_id":"p1","file":"p1.yml","passed":0,"failed":1,"invalid":0,"total_checks":1,"score":0,` +
			`"start_time":1700000000,"end_time":1700000001,"hash":"h","hash_file":"f"}`,
		`{"type":"dump_end","policy_id":"p1","elements_sent":1,"scan_id":5}`,
		`{"type":"policies","policies":["p1"]}`,
	}},
	'e': {"wodle_cis-cat", []string{
		`{"type":"scan_info","scan_id":3,"cis":{"benchmark":"B","profile":"P","timestamp":"T","pass":1,"fail":2,"error":0,"unknown":0,"notchecked":0,"score":"33%"}}`,
	}},
	'f': {"EventChannel", []string{
		`{"Message":"Changed.","Event":"<Event><System><Provider Name='P'/><EventID>4719</EventID><Level>0</Level><Keywords>0x8020000000000000</Keywords></System>` +
			`<EventData><Data Name='CategoryId'>%%8274</Data><Data Name='SubcategoryId'>%%12804</Data><Data Name='AuditPolicyChanges'>%%8448, %%8450</Data><Data>x</Data></EventData>` +
			`<UserData><A><B>c</B></A></UserData></Event>"}`,
	}},
	'9': {"rootcheck", []string{"System Audit: SSH - Root login {CIS: 4.1 Debian} {PCI_DSS: 2.2}. File: /etc/ssh/sshd_config. Reference: x .", "File '/dev/.x' is hidden."}},
	'3': {"/var/log/nmap", []string{"Host: 10.0.0.1 (a), open ports: 22(tcp)"}},
	'u': {"upgrade_module", []string{`{"command":"upgrade_update_status","parameters":{"error":0,"message":"m","status":"Done"}}`}},
}
