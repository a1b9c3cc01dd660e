<!--
  The Security log of Windows: accounts, groups, policies and processes. The
  rules know groups by their SIDs, because the names depend on the language.
-->
<group name="windows,windows_security,">
  <rule id="60109" level="8">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4720$|^4722$</field>
    <description>Windows: $(win.eventdata.subjectUserName) created or enabled the account $(win.eventdata.targetUserName).</description>
    <mitre>
      <id>T1136</id>
    </mitre>
    <group>account_changed,adduser,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60110" level="8">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4738$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the account $(win.eventdata.targetUserName).</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60111" level="8">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4726$|^4725$</field>
    <description>Windows: $(win.eventdata.subjectUserName) deleted or disabled the account $(win.eventdata.targetUserName).</description>
    <mitre>
      <id>T1531</id>
    </mitre>
    <group>account_changed,adduser,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98720" level="5">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4724$</field>
    <description>Windows: $(win.eventdata.subjectUserName) reset the password of $(win.eventdata.targetUserName).</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60133" level="5">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4767$</field>
    <description>Windows: $(win.eventdata.subjectUserName) unlocked the account $(win.eventdata.targetUserName).</description>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60121" level="5">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4741$|^4742$|^4743$</field>
    <description>Windows: $(win.eventdata.subjectUserName) created, changed or deleted the computer account $(win.eventdata.targetUserName).</description>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60138" level="5">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4727$|^4731$|^4754$</field>
    <description>Windows: $(win.eventdata.subjectUserName) created the group $(win.eventdata.targetUserName).</description>
    <group>group_created,win_group_created,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60139" level="5">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4730$|^4734$|^4758$</field>
    <description>Windows: $(win.eventdata.subjectUserName) deleted the group $(win.eventdata.targetUserName).</description>
    <group>group_deleted,win_group_deleted,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60113" level="5">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4764$|^4728$|^4729$|^4732$|^4733$|^4735$|^4737$|^4755$|^4756$|^4757$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the group $(win.eventdata.targetUserName).</description>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60141" level="5">
    <if_sid>60113</if_sid>
    <field name="win.system.eventID">^4728$</field>
    <description>Windows: $(win.eventdata.subjectUserName) added a member to the global group $(win.eventdata.targetUserName).</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60142" level="5">
    <if_sid>60113</if_sid>
    <field name="win.system.eventID">^4729$</field>
    <description>Windows: $(win.eventdata.subjectUserName) removed a member from the global group $(win.eventdata.targetUserName).</description>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60144" level="5">
    <if_sid>60113</if_sid>
    <field name="win.system.eventID">^4732$</field>
    <description>Windows: $(win.eventdata.subjectUserName) added a member to the local group $(win.eventdata.targetUserName).</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60145" level="5">
    <if_sid>60113</if_sid>
    <field name="win.system.eventID">^4733$</field>
    <description>Windows: $(win.eventdata.subjectUserName) removed a member from the local group $(win.eventdata.targetUserName).</description>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60151" level="5">
    <if_sid>60113</if_sid>
    <field name="win.system.eventID">^4756$</field>
    <description>Windows: $(win.eventdata.subjectUserName) added a member to the universal group $(win.eventdata.targetUserName).</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60152" level="5">
    <if_sid>60113</if_sid>
    <field name="win.system.eventID">^4757$</field>
    <description>Windows: $(win.eventdata.subjectUserName) removed a member from the universal group $(win.eventdata.targetUserName).</description>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60154" level="12">
    <if_sid>60144, 60145</if_sid>
    <field name="win.eventdata.targetSid">^S-1-5-32-544$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the members of Administrators.</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60176" level="12">
    <if_sid>60144, 60145</if_sid>
    <field name="win.eventdata.targetSid">^S-1-5-32-551$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the members of Backup Operators.</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60179" level="10">
    <if_sid>60144, 60145</if_sid>
    <field name="win.eventdata.targetSid">^S-1-5-32-555$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the members of Remote Desktop Users.</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60159" level="12">
    <if_sid>60141, 60142</if_sid>
    <field name="win.eventdata.targetSid" type="pcre2">^S-1-5-21-[\d-]+-512$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the members of Domain Admins.</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60167" level="12">
    <if_sid>60151, 60152</if_sid>
    <field name="win.eventdata.targetSid" type="pcre2">^S-1-5-21-[\d-]+-519$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the members of Enterprise Admins.</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60112" level="8">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4719$|^4912$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the audit policy.</description>
    <mitre>
      <id>T1562.002</id>
    </mitre>
    <group>policy_changed,pci_dss_10.2.6,hipaa_164.312.b,nist_800_53_AU.9,</group>
  </rule>

  <!-- The time service runs as S-1-5-19. -->
  <rule id="60132" level="5">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4616$</field>
    <field name="win.eventdata.subjectUserSid" negate="yes">^S-1-5-19$</field>
    <description>Windows: $(win.eventdata.subjectUserName) set the clock.</description>
    <group>time_changed,pci_dss_10.4,nist_800_53_AU.8,</group>
  </rule>

  <rule id="98721" level="5">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4698$</field>
    <description>Windows: $(win.eventdata.subjectUserName) created the scheduled task $(win.eventdata.taskName).</description>
    <mitre>
      <id>T1053.005</id>
    </mitre>
  </rule>

  <!--
    The right DS-Replication-Get-Changes-All. Domain controllers use it under
    their computer accounts. Exempt the account of a directory synchronisation
    with a rule of your own.
  -->
  <rule id="98722" level="12">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4662$</field>
    <field name="win.eventdata.properties">1131f6ad-9c07-11d1-f79f-00c04fc2dcd2</field>
    <field name="win.eventdata.subjectUserName" type="pcre2" negate="yes">\$$</field>
    <description>Windows: the user $(win.eventdata.subjectUserName) replicated the password hashes of the domain.</description>
    <mitre>
      <id>T1003.006</id>
    </mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- The rules below need the policy that adds command lines to this event. -->
  <rule id="98723" level="0">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4688$</field>
    <description>Windows: a process started.</description>
  </rule>

  <rule id="98724" level="12">
    <if_sid>98723</if_sid>
    <field name="win.eventdata.commandLine" type="pcre2">(?i)vssadmin.*delete\s+shadows|shadowcopy\s+delete|wbadmin.*delete\s+catalog|recoveryenabled\s+no</field>
    <description>Windows: $(win.eventdata.subjectUserName) deletes shadow copies or backups.</description>
    <mitre>
      <id>T1490</id>
    </mitre>
  </rule>

  <rule id="98725" level="12">
    <if_sid>98723</if_sid>
    <field name="win.eventdata.commandLine" type="pcre2">(?i)sekurlsa::|lsadump::|comsvcs.*minidump|procdump.*lsass|save\s+"?hklm\\+(?:sam|security)\b</field>
    <description>Windows: $(win.eventdata.subjectUserName) dumps credentials.</description>
    <mitre>
      <id>T1003</id>
    </mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98726" level="6">
    <if_sid>98723</if_sid>
    <field name="win.eventdata.commandLine" type="pcre2">(?i)(?:powershell|pwsh).*\s[-/]e(?:c|n[a-z]*)?\s+[a-z\d+/]{16}</field>
    <description>Windows: $(win.eventdata.subjectUserName) runs an encoded PowerShell command.</description>
    <mitre>
      <id>T1059.001</id>
      <id>T1027</id>
    </mitre>
  </rule>
</group>
