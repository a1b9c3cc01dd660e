<!-- Messages of agents and nodes about themselves. -->
<group name="ossec,">

  <rule id="500" level="0">
    <decoded_as>ossec</decoded_as>
    <category>ossec</category>
    <description>Message of an agent or a node.</description>
  </rule>

  <rule id="501" level="3">
    <if_sid>500</if_sid>
    <status>^started$</status>
    <if_fts />
    <description>The agent started for the first time.</description>
    <group>pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="502" level="3">
    <if_sid>500</if_sid>
    <match>^ossec: Manager started</match>
    <description>The node started.</description>
    <group>pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="503" level="3">
    <if_sid>500</if_sid>
    <status>^started$</status>
    <description>The agent started.</description>
    <group>pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="504" level="3">
    <if_sid>500</if_sid>
    <status>^disconnected$</status>
    <description>Agent $(extra_data) disconnected.</description>
    <group>pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="505" level="3">
    <if_sid>500</if_sid>
    <status>^removed$</status>
    <description>Agent $(extra_data) removed.</description>
    <group>pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="506" level="3">
    <if_sid>500</if_sid>
    <status>^stopped$</status>
    <description>The agent stopped.</description>
    <group>pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="517" level="7">
    <if_sid>500</if_sid>
    <match>^ossec: Audit: </match>
    <description>File monitoring may not see who changes files: $(extra_data)</description>
    <group>syscheck,</group>
  </rule>

  <rule id="555" level="7">
    <if_sid>500</if_sid>
    <match>^ossec: agentless: Change detected</match>
    <description>A device without an agent has changed.</description>
    <group>syscheck,agentless,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="560" level="7">
    <if_sid>500</if_sid>
    <match>^ossec: Real-time inotify kernel queue is full</match>
    <description>File monitoring missed changes; the next scan finds them.</description>
    <group>syscheck,nist_800_53_AU.5,</group>
  </rule>

  <rule id="530" level="0">
    <if_sid>500</if_sid>
    <match>^ossec: output: </match>
    <description>Output of a command that the agent runs.</description>
    <group>process_monitor,</group>
  </rule>

  <rule id="531" level="7">
    <if_sid>530</if_sid>
    <field name="usage">^100$</field>
    <description>The file system at $(mount_point) is full.</description>
    <info>Means: Programs can't write to this file system, so services may fail and logs may be lost.</info>
    <info>Check: Find what fills it with 'du -xh -d 2 MOUNTPOINT' on the host.</info>
    <info>Do: Delete or move what you don't need, or enlarge the file system.</info>
    <group>low_diskspace,</group>
  </rule>

  <rule id="532" level="0">
    <if_sid>531</if_sid>
    <field name="mount_point">^/media/|^/run/media/|^/cdrom|^/mnt/cdrom</field>
    <description>A removable medium is full.</description>
  </rule>

  <rule id="536" level="0">
    <if_sid>531</if_sid>
    <field name="mount_point">^/snap/|^/var/lib/snapd/snap/|^/tmp/.mount_</field>
    <description>A read-only package image is full, as it always is.</description>
  </rule>

  <rule id="533" level="7">
    <if_sid>530</if_sid>
    <match>^ossec: output: 'netstat </match>
    <check_diff />
    <description>The set of listening ports changed.</description>
    <info>Means: A port was opened or closed, or its program has restarted and has another process id.</info>
    <info>Check: Compare the alert's list with the previous one, and look for ports and programs that you don't know.</info>
    <info>Do: Stop a program that shouldn't listen, and find out who started it.</info>
    <group>nist_800_53_CM.7,</group>
  </rule>

  <rule id="535" level="1">
    <if_sid>530</if_sid>
    <match>^ossec: output: 'last </match>
    <check_diff />
    <description>The list of recent logins changed.</description>
  </rule>

  <!-- Rules 533 and 535 compare these lists, but match only when they change. -->
  <rule id="98121" level="0" accuracy="0" noalert="1">
    <if_sid>530</if_sid>
    <match>^ossec: output: 'netstat |^ossec: output: 'last |^ossec: output: 'df -P': Filesystem </match>
    <description>An unchanged list of ports or logins, or the heading of the list of file systems.</description>
    <group>routine,</group>
  </rule>

  <rule id="591" level="2">
    <if_sid>500</if_sid>
    <match>^ossec: File rotated </match>
    <description>The log $(file) was rotated.</description>
  </rule>

  <rule id="592" level="8">
    <if_sid>500</if_sid>
    <match>^ossec: File size reduced </match>
    <description>The log $(file) was truncated.</description>
    <info>Means: A log became shorter, either because it was rotated by truncation or because somebody erased their traces.</info>
    <info>Check: See whether logrotate ran at that time, and uses 'copytruncate' for this log.</info>
    <info>Do: If so, silence the alert for this file; if not, look through the host's logins and alerts before that time.</info>
    <mitre><id>T1070.002</id></mitre>
    <group>attacks,pci_dss_10.5.5,nist_800_53_AU.9,</group>
  </rule>

  <rule id="593" level="9">
    <if_sid>500</if_sid>
    <match>^ossec: Event log cleared</match>
    <description>The Windows event log $(file) was cleared.</description>
    <mitre><id>T1070.001</id></mitre>
    <group>logs_cleared,pci_dss_10.5.5,nist_800_53_AU.9,</group>
  </rule>

</group>

<group name="ossec,active_response,">

  <rule id="650" level="0">
    <decoded_as>ar_log_json</decoded_as>
    <description>Log of active responses.</description>
  </rule>

  <rule id="600" level="0">
    <decoded_as>ar_log</decoded_as>
    <description>Log of active responses that take arguments.</description>
  </rule>

  <rule id="98122" level="0" accuracy="0" noalert="1">
    <regex type="pcre2">^[\d/]{10} [\d:]{8} active-response/bin/restart\.sh agent(?: reload| restart)? *$</regex>
    <description>The agent restarts, as after a change of its group's files.</description>
    <group>routine,</group>
  </rule>

  <rule id="98120" level="5">
    <if_sid>650</if_sid>
    <extra_data type="pcre2">^(?:Cannot |Could ?n|Error |Invalid |Unable to (?!run curl, trying))|not accessible|does not exist|not found$</extra_data>
    <description>The active response $(script) failed: $(extra_data)</description>
  </rule>

</group>

<group name="ossec,active_response,pci_dss_11.4,gdpr_IV_35.7.d,nist_800_53_SI.4,tsc_CC7.4,">

  <rule id="651" level="3">
    <if_sid>650</if_sid>
    <field name="parameters.program">firewall-drop</field>
    <field name="command">^add$</field>
    <description>The agent blocks $(srcip) in its firewall.</description>
  </rule>

  <rule id="652" level="3">
    <if_sid>650</if_sid>
    <field name="parameters.program">firewall-drop</field>
    <field name="command">^delete$</field>
    <description>The agent lifts the firewall block of $(srcip).</description>
  </rule>

  <rule id="653" level="3">
    <if_sid>650</if_sid>
    <field name="parameters.program">host-deny</field>
    <field name="command">^add$</field>
    <description>The agent adds $(srcip) to hosts.deny.</description>
  </rule>

  <rule id="654" level="3">
    <if_sid>650</if_sid>
    <field name="parameters.program">host-deny</field>
    <field name="command">^delete$</field>
    <description>The agent removes $(srcip) from hosts.deny.</description>
  </rule>

  <rule id="655" level="3">
    <if_sid>650</if_sid>
    <field name="parameters.program">route-null</field>
    <field name="command">^add$</field>
    <description>The agent discards its traffic to $(srcip).</description>
  </rule>

  <rule id="656" level="3">
    <if_sid>650</if_sid>
    <field name="parameters.program">route-null</field>
    <field name="command">^delete$</field>
    <description>The agent routes traffic to $(srcip) again.</description>
  </rule>

  <rule id="657" level="3">
    <if_sid>650</if_sid>
    <field name="command">^add$|^delete$</field>
    <description>The agent runs $(parameters.program) ($(command)).</description>
  </rule>

  <rule id="658" level="5">
    <if_sid>650</if_sid>
    <status>^inactive$</status>
    <description>The active response $(script) may block nothing, because the firewall is off.</description>
  </rule>

  <rule id="601" level="3">
    <if_sid>600</if_sid>
    <field name="script">firewall-drop</field>
    <field name="type">^add$</field>
    <description>The agent blocks $(srcip) in its firewall.</description>
  </rule>

  <rule id="602" level="3">
    <if_sid>600</if_sid>
    <field name="script">firewall-drop</field>
    <field name="type">^delete$</field>
    <description>The agent lifts the firewall block of $(srcip).</description>
  </rule>

  <rule id="603" level="3">
    <if_sid>600</if_sid>
    <field name="script">host-deny</field>
    <field name="type">^add$</field>
    <description>The agent adds $(srcip) to hosts.deny.</description>
  </rule>

  <rule id="604" level="3">
    <if_sid>600</if_sid>
    <field name="script">host-deny</field>
    <field name="type">^delete$</field>
    <description>The agent removes $(srcip) from hosts.deny.</description>
  </rule>

  <rule id="605" level="3">
    <if_sid>600</if_sid>
    <field name="script">route-null</field>
    <field name="type">^add$</field>
    <description>The agent discards its traffic to $(srcip).</description>
  </rule>

  <rule id="606" level="3">
    <if_sid>600</if_sid>
    <field name="script">route-null</field>
    <field name="type">^delete$</field>
    <description>The agent routes traffic to $(srcip) again.</description>
  </rule>

  <rule id="607" level="3">
    <if_sid>600</if_sid>
    <description>The agent runs $(script) ($(type)).</description>
  </rule>

</group>

<group name="wazuh,">

  <rule id="200" level="0">
    <decoded_as>wazuh</decoded_as>
    <description>Message about an agent's health.</description>
  </rule>

  <rule id="201" level="0">
    <if_sid>200</if_sid>
    <match>^wazuh: Agent buffer: </match>
    <description>State of the agent's event buffer.</description>
    <group>agent_flooding,</group>
  </rule>

  <rule id="202" level="7">
    <if_sid>201</if_sid>
    <field name="level">%$</field>
    <description>The agent's buffer has reached $(level).</description>
    <info>Means: The agent collects events faster than it may send them, and drops new ones if its buffer fills up.</info>
    <info>Check: See whether the buffer soon has room again, as after a first scan; 'testudo sources' shows busy logs.</info>
    <info>Do: If it happens often, quieten the busy log, or raise events_per_second in the agent's client_buffer.</info>
    <group>agent_flooding,</group>
  </rule>

  <rule id="203" level="9">
    <if_sid>201</if_sid>
    <field name="level">^full$</field>
    <description>The agent's buffer has no room; new events are dropped.</description>
    <info>Means: The agent collects more events than it may send and drops the rest, so an attack on this host can go unseen.</info>
    <info>Check: Find the log that floods the agent; 'testudo sources' shows where logs come from.</info>
    <info>Do: Stop the flood at its source, or raise events_per_second in the agent's client_buffer.</info>
    <group>agent_flooding,nist_800_53_AU.5,</group>
  </rule>

  <rule id="204" level="12">
    <if_sid>201</if_sid>
    <field name="level">^flooded$</field>
    <description>The agent keeps dropping events; it collects more than it may send.</description>
    <info>Means: The agent collects more events than it may send and drops the rest, so an attack on this host can go unseen.</info>
    <info>Check: Find the log that floods the agent; 'testudo sources' shows where logs come from.</info>
    <info>Do: Stop the flood at its source, or raise events_per_second in the agent's client_buffer.</info>
    <group>agent_flooding,nist_800_53_AU.5,</group>
  </rule>

  <rule id="205" level="3">
    <if_sid>201</if_sid>
    <field name="level">^normal$</field>
    <description>The agent's buffer has room again.</description>
    <group>agent_flooding,</group>
  </rule>

  <rule id="220" level="7">
    <if_sid>200</if_sid>
    <match>^wazuh: Invalid remote configuration</match>
    <description>The agent refuses the $(module) section of its group's agent.conf.</description>
    <group>agent_restarting,configuration_failure,</group>
  </rule>

  <rule id="222" level="7">
    <if_sid>200</if_sid>
    <match>^wazuh: Could not unmerge</match>
    <description>The agent can't unpack the files of its group.</description>
    <group>agent_restarting,configuration_failure,</group>
  </rule>

</group>
