<!--
  Product: Sysmon
  Send: an agent's event channel `Microsoft-Windows-Sysmon/Operational`; [collect it](../detect.md#collect-the-events)
  Detects: [an intruder's steps](../detect.md#what-the-shipped-rules-detect), with the Sigma files 0601 to 0610
-->
<!--
  Parents for Sysmon's events, with the ids and groups that published rules expect.
  With noalert="1", an event that matches no child goes on to the other rules.
-->
<group name="windows,sysmon,">
  <rule id="61600" level="0" noalert="1">
    <if_sid>60004</if_sid>
    <field name="win.system.severityValue">^INFORMATION$</field>
    <description>Sysmon: information.</description>
  </rule>

  <rule id="61601" level="0" noalert="1">
    <if_sid>60004</if_sid>
    <field name="win.system.severityValue">^WARNING$</field>
    <description>Sysmon: warning.</description>
  </rule>

  <rule id="61602" level="0" noalert="1">
    <if_sid>60004</if_sid>
    <field name="win.system.severityValue">^ERROR$</field>
    <description>Sysmon: error.</description>
  </rule>

  <rule id="61603" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^1$</field>
    <description>Sysmon: a process started.</description>
    <group>sysmon_event1,</group>
  </rule>

  <rule id="61604" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^2$</field>
    <description>Sysmon: a process changed a file's creation time.</description>
    <group>sysmon_event2,</group>
  </rule>

  <rule id="61605" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^3$</field>
    <description>Sysmon: a network connection.</description>
    <group>sysmon_event3,</group>
  </rule>

  <rule id="61606" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^4$</field>
    <description>Sysmon: the service started or stopped.</description>
    <group>sysmon_event4,</group>
  </rule>

  <rule id="61607" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^5$</field>
    <description>Sysmon: a process ended.</description>
    <group>sysmon_event5,</group>
  </rule>

  <rule id="61608" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^6$</field>
    <description>Sysmon: a driver was loaded.</description>
    <group>sysmon_event6,</group>
  </rule>

  <!-- Published rules use both spellings of the group. -->
  <rule id="61609" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^7$</field>
    <description>Sysmon: a process loaded a library.</description>
    <group>sysmon_event7,sysmon_event_7,</group>
  </rule>

  <rule id="61610" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^8$</field>
    <description>Sysmon: a process created a thread in another process.</description>
    <group>sysmon_event8,</group>
  </rule>

  <rule id="61611" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^9$</field>
    <description>Sysmon: a process read a disk directly.</description>
    <group>sysmon_event9,</group>
  </rule>

  <rule id="61612" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^10$</field>
    <description>Sysmon: a process opened another process.</description>
    <group>sysmon_event_10,</group>
  </rule>

  <rule id="61613" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^11$</field>
    <description>Sysmon: a file was created.</description>
    <group>sysmon_event_11,</group>
  </rule>

  <rule id="61614" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^12$</field>
    <description>Sysmon: a registry key or value was created or deleted.</description>
    <group>sysmon_event_12,</group>
  </rule>

  <rule id="61615" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^13$</field>
    <description>Sysmon: a registry value was set.</description>
    <group>sysmon_event_13,</group>
  </rule>

  <rule id="61616" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^14$</field>
    <description>Sysmon: a registry key or value was renamed.</description>
    <group>sysmon_event_14,</group>
  </rule>

  <rule id="61617" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^15$</field>
    <description>Sysmon: a file got an alternate data stream.</description>
    <group>sysmon_event_15,</group>
  </rule>

  <rule id="61644" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^16$</field>
    <description>Sysmon: the configuration changed.</description>
    <group>sysmon_event_16,</group>
  </rule>

  <rule id="61645" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^17$</field>
    <description>Sysmon: a named pipe was created.</description>
    <group>sysmon_event_17,</group>
  </rule>

  <rule id="61646" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^18$</field>
    <description>Sysmon: a process connected to a named pipe.</description>
    <group>sysmon_event_18,</group>
  </rule>

  <rule id="61647" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^19$</field>
    <description>Sysmon: a WMI event filter was registered.</description>
    <group>sysmon_event_19,</group>
  </rule>

  <rule id="61648" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^20$</field>
    <description>Sysmon: a WMI event consumer was registered.</description>
    <group>sysmon_event_20,</group>
  </rule>

  <rule id="61649" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^21$</field>
    <description>Sysmon: a WMI consumer was bound to a filter.</description>
    <group>sysmon_event_21,</group>
  </rule>

  <rule id="61650" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^22$</field>
    <description>Sysmon: a DNS query.</description>
    <group>sysmon_event_22,</group>
  </rule>

  <rule id="61651" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^23$</field>
    <description>Sysmon: a file was deleted and archived.</description>
    <group>sysmon_event_23,</group>
  </rule>

  <rule id="61652" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^24$</field>
    <description>Sysmon: the clipboard changed.</description>
    <group>sysmon_event_24,</group>
  </rule>

  <rule id="61653" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^25$</field>
    <description>Sysmon: a process image was tampered with.</description>
    <group>sysmon_event_25,</group>
  </rule>

  <rule id="61654" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^26$</field>
    <description>Sysmon: a file was deleted.</description>
    <group>sysmon_event_26,</group>
  </rule>

  <!-- Wazuh has no rules for the events 27 to 29. -->
  <rule id="98810" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^27$</field>
    <description>Sysmon: the creation of an executable was blocked.</description>
    <group>sysmon_event_27,</group>
  </rule>

  <rule id="98811" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^28$</field>
    <description>Sysmon: the shredding of a file was blocked.</description>
    <group>sysmon_event_28,</group>
  </rule>

  <rule id="98812" level="0" noalert="1">
    <if_sid>61600</if_sid>
    <field name="win.system.eventID">^29$</field>
    <description>Sysmon: an executable was created.</description>
    <group>sysmon_event_29,</group>
  </rule>

  <rule id="61655" level="0" noalert="1">
    <if_sid>61600, 61602</if_sid>
    <field name="win.system.eventID">^255$</field>
    <description>Sysmon: an internal error.</description>
    <group>sysmon_event_255,</group>
  </rule>
</group>
