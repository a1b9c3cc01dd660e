<!--
  Product: PowerShell
  Send: an agent's event channel `Microsoft-Windows-PowerShell/Operational`; [collect it](../detect.md#collect-the-events)
  Detects: [an intruder's steps](../detect.md#what-the-shipped-rules-detect) in script blocks, with the Sigma files 0601 to 0610
-->
<!--
  Parents for PowerShell's events, with the ids and groups that published rules expect.
  With noalert="1", an event that matches no child goes on to the other rules.
-->
<group name="windows,powershell,">
  <rule id="91801" level="0" noalert="1">
    <if_sid>60000, 60010</if_sid>
    <field name="win.system.channel">^Microsoft-Windows-PowerShell/Operational$</field>
    <description>PowerShell: event.</description>
  </rule>

  <rule id="91802" level="0" noalert="1">
    <if_sid>91801</if_sid>
    <field name="win.eventdata.scriptBlockId">\.</field>
    <description>PowerShell: a script block ran.</description>
  </rule>
</group>
