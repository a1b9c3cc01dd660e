<!-- Inventory, the search for rootkits, and port scans. -->
<group name="ossec,">

  <rule id="221" level="0">
    <category>ossec</category>
    <decoded_as>syscollector</decoded_as>
    <description>The inventory has changed.</description>
    <group>syscollector,</group>
  </rule>

  <rule id="98200" level="3">
    <if_sid>221</if_sid>
    <field name="type">^dbsync_packages$</field>
    <field name="operation_type">^INSERTED$</field>
    <description>New in the inventory: package $(program.name) $(program.version).</description>
    <group>syscollector,nist_800_53_CM.8,</group>
  </rule>

  <rule id="98201" level="3">
    <if_sid>221</if_sid>
    <field name="type">^dbsync_packages$</field>
    <field name="operation_type">^DELETED$</field>
    <description>Gone from the inventory: package $(program.name) $(program.version).</description>
    <group>syscollector,nist_800_53_CM.8,</group>
  </rule>

  <rule id="98202" level="3">
    <if_sid>221</if_sid>
    <field name="type">^dbsync_hotfixes$</field>
    <field name="operation_type">^INSERTED$</field>
    <description>New in the inventory: hotfix $(hotfix).</description>
    <group>syscollector,nist_800_53_CM.8,</group>
  </rule>

  <rule id="98203" level="3">
    <if_sid>221</if_sid>
    <field name="type">^dbsync_ports$</field>
    <field name="operation_type">^INSERTED$</field>
    <field name="port.state">^listening$</field>
    <field name="port.local_ip" negate="yes">^127.|^::1$</field>
    <description>A program listens on $(port.local_ip), port $(port.local_port): $(port.process)</description>
    <group>syscollector,nist_800_53_CM.8,</group>
  </rule>

  <rule id="98204" level="5">
    <if_sid>221</if_sid>
    <field name="type">^dbsync_users$</field>
    <field name="operation_type">^INSERTED$</field>
    <description>New in the inventory: user $(user.user_name).</description>
    <group>syscollector,nist_800_53_CM.8,</group>
  </rule>

  <rule id="98205" level="3">
    <if_sid>221</if_sid>
    <field name="type">^dbsync_users$</field>
    <field name="operation_type">^DELETED$</field>
    <description>Gone from the inventory: user $(user.user_name).</description>
    <group>syscollector,nist_800_53_CM.8,</group>
  </rule>

  <rule id="98206" level="3">
    <if_sid>221</if_sid>
    <field name="type">^dbsync_groups$</field>
    <field name="operation_type">^MODIFIED$</field>
    <description>The group $(group.group_name) has changed; its members: $(group.group_users)</description>
    <group>syscollector,nist_800_53_CM.8,</group>
  </rule>

  <rule id="98207" level="3">
    <if_sid>221</if_sid>
    <field name="type">^dbsync_services$</field>
    <field name="operation_type">^INSERTED$</field>
    <field name="service.service_enabled">^enabled$|^1$</field>
    <description>New in the inventory: service $(service.service_id), which starts automatically.</description>
    <group>syscollector,nist_800_53_CM.8,</group>
  </rule>

  <rule id="98208" level="3">
    <if_sid>221</if_sid>
    <field name="type">^dbsync_browser_extensions$</field>
    <field name="operation_type">^INSERTED$</field>
    <description>New in the inventory: $(browser_extension.browser_name) extension $(browser_extension.package_name).</description>
    <group>syscollector,nist_800_53_CM.8,</group>
  </rule>

  <rule id="509" level="0">
    <category>ossec</category>
    <decoded_as>rootcheck</decoded_as>
    <description>Message of rootcheck.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="510" level="7">
    <if_sid>509</if_sid>
    <description>Rootcheck: $(title)</description>
    <info>Means: The search for rootkits found something unusual, which is often a false positive, above all on a busy host or one with containers.</info>
    <info>Check: See whether the named file, process or port still exists and is yours; one that came or went during the scan only looks hidden.</info>
    <info>Do: If it is yours or gone, close the alert; if it stays and nobody can explain it, disconnect the host and reinstall it.</info>
    <group>rootcheck,</group>
  </rule>

  <rule id="512" level="3">
    <if_sid>510</if_sid>
    <match>^Windows Audit</match>
    <description>A Windows setting fails an audit.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="513" level="9">
    <if_sid>510</if_sid>
    <match>^Windows Malware</match>
    <description>Rootcheck has found traces of Windows malware.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="514" level="2">
    <if_sid>510</if_sid>
    <match>^Application Found</match>
    <description>Rootcheck has found a listed application.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="515" level="0">
    <if_sid>510</if_sid>
    <regex>^Starting \S+ scan|^Ending \S+ scan</regex>
    <description>A scan starts or ends.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="516" level="3">
    <if_sid>510</if_sid>
    <match>^System Audit</match>
    <description>A setting fails an audit: $(title)</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="98210" level="12">
    <if_sid>510</if_sid>
    <match>^Rootkit '</match>
    <description>Rootcheck: $(title)</description>
    <info>Means: The agent found a file or another trace of a known rootkit, a program that hides an intruder.</info>
    <info>Check: See whether the named file belongs to a package or program that you installed, as harmless files can have such names.</info>
    <info>Do: If not, disconnect the host, reinstall it, and replace the passwords and keys that were on it.</info>
    <mitre><id>T1014</id></mitre>
    <group>rootcheck,pci_dss_5.1,nist_800_53_SI.3,</group>
  </rule>

  <rule id="98211" level="12">
    <if_sid>510</if_sid>
    <match>^Trojaned version of file </match>
    <description>Rootcheck has found signs of tampering in $(file).</description>
    <info>Means: A system program contains text that is typical of a version with a back door.</info>
    <info>Check: Verify its package with 'dpkg --verify' or 'rpm -Va', as some original programs contain such text too.</info>
    <info>Do: If the file differs from its package, disconnect and reinstall the host; otherwise silence the alert for this file.</info>
    <mitre><id>T1554</id></mitre>
    <group>rootcheck,pci_dss_5.1,nist_800_53_SI.3,</group>
  </rule>

  <rule id="580" level="8">
    <category>ossec</category>
    <decoded_as>hostinfo_modified</decoded_as>
    <description>A port scan shows that a host's open ports have changed.</description>
    <group>hostinfo,</group>
  </rule>

  <rule id="581" level="8">
    <category>ossec</category>
    <decoded_as>hostinfo_new</decoded_as>
    <description>A port scan has found a new host.</description>
    <group>hostinfo,</group>
  </rule>

</group>
