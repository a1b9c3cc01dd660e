<!--
  Windows events by channel. The rules read the fields win.system.* and
  win.eventdata.*, from an agent's event channel or from a log line in JSON.
  Backslashes in values can be single or doubled.
-->
<group name="windows,">
  <rule id="60000" level="0">
    <category>ossec</category>
    <decoded_as>windows_eventchannel</decoded_as>
    <field name="win.system.providerName">\.</field>
    <description>Windows: event.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="60001" level="0">
    <if_sid>60000</if_sid>
    <field name="win.system.channel">^Security$</field>
    <description>Windows: event of the Security log.</description>
  </rule>

  <rule id="60002" level="0">
    <if_sid>60000</if_sid>
    <field name="win.system.channel">^System$</field>
    <description>Windows: event of the System log.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="60003" level="0">
    <if_sid>60000</if_sid>
    <field name="win.system.channel">^Application$</field>
    <description>Windows: event of the Application log.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="60004" level="0">
    <if_sid>60000</if_sid>
    <field name="win.system.channel">^Microsoft-Windows-Sysmon/Operational$</field>
    <description>Windows: event of Sysmon.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="60005" level="0">
    <if_sid>60000</if_sid>
    <field name="win.system.channel">^Microsoft-Windows-Windows Defender/Operational$</field>
    <description>Windows: event of Defender.</description>
  </rule>

  <rule id="60017" level="0">
    <if_sid>60001</if_sid>
    <field name="win.system.providerName">^Microsoft-Windows-Eventlog$</field>
    <description>Windows: the event log service reports about the Security log.</description>
  </rule>

  <rule id="60007" level="0">
    <if_sid>60002</if_sid>
    <field name="win.system.providerName">^Microsoft-Windows-Eventlog$</field>
    <description>Windows: the event log service reports in the System log.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="60009" level="0">
    <if_sid>60000</if_sid>
    <field name="win.system.severityValue">^INFORMATION$</field>
    <description>Windows: information in $(win.system.channel).</description>
    <group>catch_all,</group>
  </rule>

  <rule id="60010" level="0">
    <if_sid>60000</if_sid>
    <field name="win.system.severityValue">^WARNING$</field>
    <description>Windows: warning in $(win.system.channel).</description>
    <group>catch_all,</group>
  </rule>

  <rule id="60011" level="5">
    <if_sid>60000</if_sid>
    <field name="win.system.severityValue">^ERROR$</field>
    <description>Windows: error in $(win.system.channel).</description>
    <group>system_error,</group>
  </rule>

  <rule id="60602" level="5">
    <if_sid>60003</if_sid>
    <field name="win.system.severityValue">^ERROR$|^CRITICAL$</field>
    <description>Windows: the application $(win.system.providerName) reports an error.</description>
    <group>windows_application,system_error,</group>
  </rule>

  <rule id="63103" level="9">
    <if_sid>60017</if_sid>
    <field name="win.system.eventID">^1102$</field>
    <description>Windows: somebody cleared the Security log.</description>
    <mitre>
      <id>T1070.001</id>
    </mitre>
    <group>windows_logs,log_clearing_auditlog,pci_dss_10.2.6,hipaa_164.312.b,nist_800_53_AU.9,</group>
  </rule>

  <rule id="63104" level="9">
    <if_sid>60007</if_sid>
    <field name="win.system.eventID">^104$</field>
    <description>Windows: somebody cleared an event log.</description>
    <mitre>
      <id>T1070.001</id>
    </mitre>
    <group>windows_logs,log_clearing,pci_dss_10.2.6,hipaa_164.312.b,nist_800_53_AU.9,</group>
  </rule>

  <rule id="63110" level="5">
    <if_sid>60017</if_sid>
    <field name="win.system.severityValue">^ERROR$</field>
    <description>Windows: the Security log is full or can't record events.</description>
    <group>windows_logs,system_error,</group>
  </rule>
</group>
