<!--
  The Security log of Windows: accounts, groups, policies, tasks and processes. The
  rules know groups by their SIDs, because the names depend on the language. Events that
  raise no alert here are judged by the Sigma rules in the files from 0620 on.
-->

<!-- What a scheduled task hardly ever runs. Administrators' tasks run shells too, so a shell alone isn't enough.
     A program or script in a place where everybody can write: -->
<var name="TASK_PLACE">(?:\\(?:temp|tmp|users\\+public|perflogs|windows\\+tasks|downloads)|%(?:te?mp|public)%|recycle\.bin)\\[^\s";]{0,200}\.(?:exe|dll|scr|bat|cmd|ps1|vb[se]|jse?|wsf|hta)\b</var>

<!-- One that lies loose among the applications' data, or a script anywhere in a user's: -->
<var name="TASK_DATA">(?:programdata|appdata|appdata\\+(?:roaming|local))%?\\+(?:microsoft\\+(?:windows\\+)?)?[\w.-]+\.(?:exe|dll|scr|bat|cmd|ps1|vb[se]|jse?|wsf|hta)\b|appdata%?\\[^\s";]{0,200}\.(?:ps1|vb[se]|jse?|wsf|hta)\b</var>

<!-- Code that is encoded, hidden or fetched: -->
<var name="TASK_CODE">\s[-/]e(?:c|n|nc[a-z]*)?\s+[a-z\d+/]{16}|\s-w(?:in)?\s+(?:hid|[h1]\b)|frombase64string|download(?:string|file|data)|\biex\b|invoke-expression|sockets\.tcpclient|\bmshta\b|scrobj|javascript:|-urlcache|bitsadmin.{0,80}/transfer</var>

<!-- A command whose output a remote tool collects, or that makes an account: -->
<var name="TASK_REMOTE">\\temp\\+\w+\.tmp 2|\\127\.0\.0\.1\\|\bnet1?(?:\.exe)? (?:user|localgroup) .{0,120}/add</var>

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

  <rule id="97951" level="12">
    <if_sid>60109</if_sid>
    <field name="win.system.eventID">^4720$</field>
    <field name="win.eventdata.targetUserName" type="pcre2">\$$</field>
    <description>Windows: $(win.eventdata.subjectUserName) created the user $(win.eventdata.targetUserName), whose name hides it among computers.</description>
    <info>Means: A new user has a name that ends in a dollar sign, so that lists of users leave it out.</info>
    <info>Check: Ask the person who created it what it is for.</info>
    <info>Do: If nobody knows, disable both accounts, and treat the computer as broken into.</info>
    <mitre><id>T1136</id><id>T1564.002</id></mitre>
    <group>account_changed,adduser,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- A computer joins or leaves the domain. -->
  <rule id="97952" level="3">
    <if_sid>60109, 60111</if_sid>
    <field name="win.system.eventID">^4722$|^4725$</field>
    <field name="win.eventdata.targetUserName" type="pcre2">\$$</field>
    <description>Windows: $(win.eventdata.subjectUserName) enabled or disabled the computer account $(win.eventdata.targetUserName).</description>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- Windows writes this event at each change of a password. The account stays with the parent if it gets
       a logon script, needs no password (2082) or smart card (2060) any more, may be delegated (2062), or
       keeps its password for ever (2089). A missing field fails a negated test, so the patterns read the log. -->
  <rule id="97953" level="4">
    <if_sid>60110</if_sid>
    <regex type="pcre2">"(?:passwordLastSet|displayName|userPrincipalName|homeDirectory|profilePath|accountExpires|logonHours|userAccountControl)":|"subjectUserSid":\s*"S-1-5-(?:7|18)"</regex>
    <match type="pcre2" negate="yes">"userAccountControl":\s*"[^"]*%%20(?:6[02]|8[29])|"scriptPath":\s*"(?!-"|%%1793")</match>
    <description>Windows: the password or details of the account $(win.eventdata.targetUserName) changed.</description>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- Reversible encryption (2091), DES only (2095), no pre-authentication (2096). -->
  <rule id="97954" level="10">
    <if_sid>60109, 60110, 60121</if_sid>
    <field name="win.eventdata.userAccountControl" type="pcre2">%%209[156]</field>
    <description>Windows: $(win.eventdata.subjectUserName) made the password of $(win.eventdata.targetUserName) easy to crack or read.</description>
    <info>Means: The account's password is now stored readably, protected by a broken cipher, or open to guessing offline.</info>
    <info>Check: Ask the person who changed the account whether an old program needs this.</info>
    <info>Do: If not, undo it in the account's options, and change the passwords of both accounts.</info>
    <mitre><id>T1098</id><id>T1556.005</id><id>T1558.004</id></mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97955" level="10">
    <if_sid>60109, 60110, 60121</if_sid>
    <field name="win.eventdata.userAccountControl" type="pcre2">%%2088</field>
    <description>Windows: $(win.eventdata.subjectUserName) made $(win.eventdata.targetUserName) a domain controller.</description>
    <info>Means: The account now counts as a domain controller, and can copy every password hash of the domain.</info>
    <info>Check: Find out whether your administrators are setting up a controller.</info>
    <info>Do: If not, disable both accounts, and treat the whole domain as broken into.</info>
    <mitre><id>T1207</id></mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97956" level="10">
    <if_sid>60109, 60110, 60121</if_sid>
    <field name="win.eventdata.userAccountControl" type="pcre2">%%209[38]</field>
    <description>Windows: $(win.eventdata.subjectUserName) trusted $(win.eventdata.targetUserName) for delegation.</description>
    <info>Means: Whoever controls this account can now act in the name of other users, also of administrators.</info>
    <info>Check: Ask the person who changed the account which service needs this.</info>
    <info>Do: If none does, turn delegation off in the account's properties, and disable the account that turned it on.</info>
    <mitre><id>T1098</id><id>T1558</id></mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97957" level="10">
    <if_sid>60109, 60110, 60121</if_sid>
    <field name="win.eventdata.allowedToDelegateTo" type="pcre2">/</field>
    <description>Windows: $(win.eventdata.subjectUserName) let $(win.eventdata.targetUserName) act for other users at chosen services.</description>
    <info>Means: Whoever controls this account can now act in the name of other users, also of administrators.</info>
    <info>Check: Ask the person who changed the account which service needs this.</info>
    <info>Do: If none does, turn delegation off in the account's properties, and disable the account that turned it on.</info>
    <mitre><id>T1098</id><id>T1558</id></mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97958" level="12">
    <if_sid>60109, 60110, 60121</if_sid>
    <field name="win.eventdata.sidHistory" type="pcre2">S-1-</field>
    <description>Windows: $(win.eventdata.subjectUserName) gave $(win.eventdata.targetUserName) the rights of another account through its SID history.</description>
    <info>Means: The account now has the rights of another account or group, and no list of members shows that.</info>
    <info>Check: Find out whether accounts are being moved from another domain.</info>
    <info>Do: If not, disable both accounts, and treat the whole domain as broken into.</info>
    <mitre><id>T1134.005</id></mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97959" level="12">
    <if_sid>60109, 60110, 60121</if_sid>
    <field name="win.eventdata.primaryGroupId" type="pcre2">^51[289]$</field>
    <description>Windows: $(win.eventdata.subjectUserName) made a group of administrators the primary group of $(win.eventdata.targetUserName).</description>
    <info>Means: The account is an administrator of the domain in a way that many lists of members leave out.</info>
    <info>Check: Ask the person who changed the account for the reason.</info>
    <info>Do: If there is none, set the primary group back to Domain Users, and disable both accounts.</info>
    <mitre><id>T1098</id></mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- The names of the global catalogue and of replication. Real controllers register them themselves. -->
  <rule id="97960" level="12">
    <if_sid>60121</if_sid>
    <field name="win.eventdata.servicePrincipalNames" type="pcre2">(?i)\b(?:GC|E3514235-4B06-11D1-AB04-00C04FC2DCD2)/</field>
    <field name="win.eventdata.subjectUserName" type="pcre2" negate="yes">\$$</field>
    <description>Windows: $(win.eventdata.subjectUserName) lets $(win.eventdata.targetUserName) pose as a domain controller.</description>
    <info>Means: A computer got the service names of a domain controller, with which it can slip changes into the directory.</info>
    <info>Check: Find out whether it is one of your controllers.</info>
    <info>Do: If not, disconnect it, disable the account that did this, and treat the whole domain as broken into.</info>
    <mitre><id>T1207</id></mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- Administrator and krbtgt. LAPS renews the password under the computer's account. -->
  <rule id="97961" level="8">
    <if_sid>98720</if_sid>
    <field name="win.eventdata.targetSid" type="pcre2">^S-1-5-21-[\d-]+-50[02]$</field>
    <field name="win.eventdata.subjectUserName" type="pcre2" negate="yes">\$$</field>
    <description>Windows: $(win.eventdata.subjectUserName) reset the password of the built-in account $(win.eventdata.targetUserName).</description>
    <mitre><id>T1098</id></mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97962" level="8">
    <if_sid>60104</if_sid>
    <field name="win.system.eventID">^4766$|^4794$</field>
    <description>Windows: $(win.eventdata.subjectUserName) tried in vain to add a SID history or to set the password for restoring the directory.</description>
    <mitre><id>T1098</id></mitre>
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
    <info>Means: Somebody gained or lost full control of this computer, or on a domain controller of the domain.</info>
    <info>Check: Ask the person who made the change whether it was planned.</info>
    <info>Do: If not, undo it, and disable both the member and the account that made the change.</info>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60176" level="12">
    <if_sid>60144, 60145</if_sid>
    <field name="win.eventdata.targetSid">^S-1-5-32-551$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the members of Backup Operators.</description>
    <info>Means: Somebody gained or lost the right to read every file, also those with password hashes.</info>
    <info>Check: Find out whether a backup program was set up or removed.</info>
    <info>Do: If not, undo it, and disable both the member and the account that made the change.</info>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60179" level="10">
    <if_sid>60144, 60145</if_sid>
    <field name="win.eventdata.targetSid">^S-1-5-32-555$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the members of Remote Desktop Users.</description>
    <info>Means: Somebody may now log on to this computer through Remote Desktop.</info>
    <info>Check: Ask the person who made the change whether it was planned.</info>
    <info>Do: If not, undo it, and disable both the member and the account that made the change.</info>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60159" level="12">
    <if_sid>60141, 60142</if_sid>
    <field name="win.eventdata.targetSid" type="pcre2">^S-1-5-21-[\d-]+-512$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the members of Domain Admins.</description>
    <info>Means: Somebody gained or lost full control of the domain and all its computers.</info>
    <info>Check: Ask the person who made the change whether it was planned.</info>
    <info>Do: If not, undo it, disable both accounts, and treat the whole domain as broken into.</info>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="60167" level="12">
    <if_sid>60151, 60152</if_sid>
    <field name="win.eventdata.targetSid" type="pcre2">^S-1-5-21-[\d-]+-519$</field>
    <description>Windows: $(win.eventdata.subjectUserName) changed the members of Enterprise Admins.</description>
    <info>Means: Somebody gained or lost full control of all domains of the forest.</info>
    <info>Check: Ask the person who made the change whether it was planned.</info>
    <info>Do: If not, undo it, disable both accounts, and treat the whole domain as broken into.</info>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- Account, Server and Print Operators, Replicator, Incoming Forest Trust Builders; the groups of domain
       controllers, Schema Admins, Group Policy Creator Owners and Key Admins; and Domain and Enterprise
       Admins with an unusual scope. -->
  <rule id="97963" level="12">
    <if_sid>60141, 60144, 60151</if_sid>
    <field name="win.eventdata.targetSid" type="pcre2">^S-1-5-32-5(?:4[89]|5[027])$|^S-1-5-21-[\d-]+-(?:498|51[2689]|52[0167])$</field>
    <description>Windows: $(win.eventdata.subjectUserName) added a member to the privileged group $(win.eventdata.targetUserName).</description>
    <info>Means: The new member has rights with which it can take over the domain.</info>
    <info>Check: Ask the person who made the change whether it was planned.</info>
    <info>Do: If not, undo it, and disable both the member and the account that made the change.</info>
    <mitre><id>T1098.007</id></mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- These groups have no fixed SID. -->
  <rule id="97964" level="10">
    <if_sid>60141, 60144, 60151</if_sid>
    <field name="win.eventdata.targetUserName" type="pcre2">(?i)^(?:DnsAdmins|Organization Management|Exchange (?:Windows Permissions|Trusted Subsystem)|ESX Admins|ADSyncAdmins)$</field>
    <description>Windows: $(win.eventdata.subjectUserName) added a member to the privileged group $(win.eventdata.targetUserName).</description>
    <info>Means: The new member controls DNS, mail, directory synchronisation or virtual machines, and often through them the domain.</info>
    <info>Check: Ask the person who made the change whether it was planned.</info>
    <info>Do: If not, undo it, and disable both the member and the account that made the change.</info>
    <mitre><id>T1098.007</id></mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- Distributed COM Users, Hyper-V Administrators, Remote Management Users, Cert Publishers. -->
  <rule id="97965" level="8">
    <if_sid>60141, 60144, 60151</if_sid>
    <field name="win.eventdata.targetSid" type="pcre2">^S-1-5-32-5(?:62|78|80)$|^S-1-5-21-[\d-]+-517$</field>
    <description>Windows: $(win.eventdata.subjectUserName) added a member to $(win.eventdata.targetUserName), which has administrative rights.</description>
    <mitre><id>T1098.007</id></mitre>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97966" level="5">
    <if_sid>60154</if_sid>
    <field name="win.system.eventID">^4732$</field>
    <field name="win.eventdata.memberSid" type="pcre2">^S-1-5-21-[\d-]+-512$</field>
    <field name="win.eventdata.subjectUserSid" type="pcre2">^S-1-5-18$</field>
    <description>Windows: Domain Admins became administrators of the computer, as when it joins a domain.</description>
    <group>group_changed,win_group_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97967" level="5">
    <if_sid>60179</if_sid>
    <field name="win.system.eventID">^4733$</field>
    <description>Windows: $(win.eventdata.subjectUserName) removed a member from Remote Desktop Users.</description>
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

  <rule id="97968" level="3">
    <if_sid>60112</if_sid>
    <field name="win.system.eventID">^4719$</field>
    <regex type="pcre2">"auditPolicyChanges(?:Id)?":\s*"(?:(?:%%84(?:49|51)|(?:Success|Failure) added)(?:, )?)+"</regex>
    <description>Windows: $(win.eventdata.subjectUserName) turned on more auditing.</description>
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

  <rule id="97969" level="10">
    <if_sid>98721</if_sid>
    <field name="win.eventdata.taskContent" type="pcre2">(?i)$TASK_PLACE|$TASK_DATA|$TASK_CODE|$TASK_REMOTE</field>
    <description>Windows: the new task $(win.eventdata.taskName) runs hidden code or a file in a temporary place.</description>
    <info>Means: A scheduled task will run code in a way that intruders use to stay on a computer.</info>
    <info>Check: Read the task's command in the alert, and ask the account's owner about it.</info>
    <info>Do: If nobody knows it, disconnect the computer, delete the task, and change the password of the account.</info>
    <mitre><id>T1053.005</id></mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97970" level="10">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4702$</field>
    <field name="win.eventdata.taskContentNew" type="pcre2">(?i)$TASK_PLACE|$TASK_DATA|$TASK_CODE|$TASK_REMOTE</field>
    <description>Windows: the changed task $(win.eventdata.taskName) runs hidden code or a file in a temporary place.</description>
    <info>Means: A scheduled task will run code in a way that intruders use to stay on a computer.</info>
    <info>Check: Read the task's command in the alert, and ask the account's owner about it.</info>
    <info>Do: If nobody knows it, disconnect the computer, delete the task, and change the password of the account.</info>
    <mitre><id>T1053.005</id></mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!--
    The right DS-Replication-Get-Changes-All. Domain controllers use it under
    their computer accounts. Exempt the account of another synchronisation than
    Entra Connect with a rule of your own.
  -->
  <rule id="98722" level="12">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4662$</field>
    <field name="win.eventdata.properties">1131f6ad-9c07-11d1-f79f-00c04fc2dcd2</field>
    <field name="win.eventdata.subjectUserName" type="pcre2" negate="yes">\$$</field>
    <description>Windows: the user $(win.eventdata.subjectUserName) replicated the password hashes of the domain.</description>
    <info>Means: An account that is no domain controller copied password hashes from the directory.</info>
    <info>Check: Find out whether it belongs to a program that synchronises or audits passwords.</info>
    <info>Do: If not, disable it, change all administrators' passwords, and reset the password of krbtgt twice.</info>
    <mitre>
      <id>T1003.006</id>
    </mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- Entra Connect does this every two minutes. The event has no address, so a thief of this account looks the same. -->
  <rule id="97971" level="2">
    <if_sid>98722</if_sid>
    <field name="win.eventdata.subjectUserName" type="pcre2">^MSOL_[\da-f]{12}$</field>
    <description>Windows: Entra Connect synchronised password hashes as $(win.eventdata.subjectUserName).</description>
    <mitre><id>T1003.006</id></mitre>
  </rule>

  <!-- The rules below need the policy that adds command lines to this event. -->
  <rule id="98723" level="0">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4688$</field>
    <description>Windows: a process started.</description>
  </rule>

  <!-- The Sigma rules for these steps yield to the next two rules, and judge what they leave. -->
  <rule id="98724" level="12">
    <if_sid>98723</if_sid>
    <field name="win.eventdata.commandLine" type="pcre2">(?i)^(?!.*(?:\b(?:findstr|grep|git|echo)\b|/oldest|/shadow=)).*(?:vssadmin.*delete\s+shadows|shadowcopy\s+delete|wbadmin.*delete\s+catalog|recoveryenabled\s+no)</field>
    <description>Windows: $(win.eventdata.subjectUserName) deletes shadow copies or backups.</description>
    <info>Means: Somebody deleted shadow copies or backups, as ransomware does before it encrypts.</info>
    <info>Check: Find out whether a backup program or an administrator ran the command.</info>
    <info>Do: If not, disconnect the computer, and make sure that your backups are offline and intact.</info>
    <mitre>
      <id>T1490</id>
    </mitre>
  </rule>

  <rule id="98725" level="12">
    <if_sid>98723</if_sid>
    <field name="win.eventdata.commandLine" type="pcre2">(?i)^(?!.*\b(?:findstr|grep|git|echo)\b).*(?:sekurlsa::|lsadump::|comsvcs.*minidump|procdump.*lsass|save\s+"?hklm\\+(?:sam|security)\b)</field>
    <description>Windows: $(win.eventdata.subjectUserName) dumps credentials.</description>
    <info>Means: A command copied the passwords or password hashes that Windows holds.</info>
    <info>Check: Ask the account's owner whether this was a planned test.</info>
    <info>Do: If not, disconnect the computer, and change the passwords of everybody who has logged on to it.</info>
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
