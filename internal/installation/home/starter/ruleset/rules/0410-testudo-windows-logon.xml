<!--
  Product: Windows Security log
  Send: an agent's event channel `Security`, or JSON lines with `win.system` and `win.eventdata`
  Detects: failed and good logons, also by Kerberos, NTLM and Remote Desktop; Kerberoasting, passed
    hashes; changes of accounts, privileged groups and policies; attacks on Active Directory and its
    certificates; harmful tasks; a cleared log
-->
<!--
  The Security log of Windows: logons and Kerberos.
-->
<group name="windows,windows_security,">
  <rule id="60103" level="0">
    <if_sid>60001</if_sid>
    <field name="win.system.severityValue">^AUDIT_SUCCESS$</field>
    <description>Windows: an audited action succeeded.</description>
  </rule>

  <rule id="60104" level="5">
    <if_sid>60001</if_sid>
    <field name="win.system.severityValue">^AUDIT_FAILURE$</field>
    <description>Windows: an audited action failed (event $(win.system.eventID)).</description>
  </rule>

  <!-- Browsers and other ordinary programs cause this all day. -->
  <rule id="60107" level="2">
    <if_sid>60104</if_sid>
    <field name="win.system.eventID">^4673$|^4674$</field>
    <description>Windows: $(win.eventdata.subjectUserName) lacks a privilege.</description>
  </rule>

  <rule id="98700" level="2">
    <if_sid>60104</if_sid>
    <field name="win.system.eventID">^5152$|^5157$</field>
    <description>Windows: the firewall blocked a packet or connection.</description>
  </rule>

  <rule id="60106" level="3">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4624$</field>
    <description>Windows: $(win.eventdata.targetUserName) logged on.</description>
    <mitre>
      <id>T1078</id>
    </mitre>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="60194" level="0">
    <if_sid>60106</if_sid>
    <field name="win.eventdata.logonType">^0$|^5$</field>
    <description>Windows: the system or a service logged on.</description>
  </rule>

  <rule id="98701" level="0">
    <if_sid>60106</if_sid>
    <field name="win.eventdata.targetUserSid">^S-1-5-18$|^S-1-5-90-|^S-1-5-96-</field>
    <field name="win.eventdata.logonType" negate="yes">^9$</field>
    <description>Windows: a built-in account logged on.</description>
  </rule>

  <rule id="98702" level="2">
    <if_sid>60106</if_sid>
    <field name="win.eventdata.logonType">^3$</field>
    <field name="win.eventdata.authenticationPackageName">^Kerberos$</field>
    <description>Windows: $(win.eventdata.targetUserName) used a network service with Kerberos.</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="60118" level="3">
    <if_sid>60106</if_sid>
    <field name="win.eventdata.logonType">^2$|^11$</field>
    <description>Windows: $(win.eventdata.targetUserName) logged on at the console.</description>
    <mitre>
      <id>T1078</id>
    </mitre>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98703" level="4">
    <if_sid>60106</if_sid>
    <field name="win.eventdata.logonType">^10$</field>
    <description>Windows: $(win.eventdata.targetUserName) logged on through Remote Desktop from $(win.eventdata.ipAddress).</description>
    <mitre>
      <id>T1021.001</id>
    </mitre>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97950" level="8">
    <if_sid>98703</if_sid>
    <field name="win.eventdata.ipAddress" type="pcre2">^(?:127\.|::1$)</field>
    <description>Windows: $(win.eventdata.targetUserName) logged on through Remote Desktop from the computer itself, as through a tunnel.</description>
    <mitre><id>T1572</id><id>T1021.001</id></mitre>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98704" level="8">
    <if_sid>60106</if_sid>
    <field name="win.eventdata.logonType">^9$</field>
    <field name="win.eventdata.logonProcessName">^seclogo$</field>
    <description>Windows: $(win.eventdata.targetUserName) uses other credentials for the network: "runas /netonly" or pass the hash.</description>
    <mitre>
      <id>T1550.002</id>
    </mitre>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="60137" level="2">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4634$|^4647$</field>
    <description>Windows: $(win.eventdata.targetUserName) logged off.</description>
  </rule>

  <rule id="60105" level="5">
    <if_sid>60104</if_sid>
    <field name="win.system.eventID">^4625$</field>
    <description>Windows: logon as $(win.eventdata.targetUserName) failed.</description>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60122" level="5">
    <if_sid>60105</if_sid>
    <field name="win.eventdata.status">^0xc000006d$|^0xc000006a$|^0xc0000064$</field>
    <description>Windows: wrong name or password for $(win.eventdata.targetUserName).</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60123" level="5">
    <if_sid>60105</if_sid>
    <field name="win.eventdata.subStatus">^0xc000006f$</field>
    <description>Windows: $(win.eventdata.targetUserName) may not log on at this time.</description>
    <group>login_denied,authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60124" level="5">
    <if_sid>60105</if_sid>
    <field name="win.eventdata.subStatus">^0xc0000072$</field>
    <description>Windows: logon with the disabled account $(win.eventdata.targetUserName).</description>
    <group>login_denied,authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60125" level="5">
    <if_sid>60105</if_sid>
    <field name="win.eventdata.status">^0xc0000193$</field>
    <description>Windows: logon with the expired account $(win.eventdata.targetUserName).</description>
    <group>login_denied,authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60126" level="7">
    <if_sid>60105</if_sid>
    <field name="win.eventdata.subStatus">^0xc0000070$</field>
    <description>Windows: $(win.eventdata.targetUserName) may not log on from this computer.</description>
    <group>login_denied,authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60127" level="5">
    <if_sid>60105</if_sid>
    <field name="win.eventdata.status">^0xc000015b$</field>
    <description>Windows: $(win.eventdata.targetUserName) lacks the right for this type of logon.</description>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60130" level="7">
    <if_sid>60105</if_sid>
    <field name="win.eventdata.status">^0xc0000234$</field>
    <description>Windows: logon with the locked account $(win.eventdata.targetUserName).</description>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60204" level="10" frequency="8" timeframe="240">
    <if_matched_sid>60122</if_matched_sid>
    <same_field>win.eventdata.ipAddress</same_field>
    <description>Windows: $(win.eventdata.ipAddress) guesses passwords.</description>
    <info>Means: One address tried many wrong names or passwords on this computer.</info>
    <info>Check: Find out whose address it is, and whether a logon from it succeeded.</info>
    <info>Do: If it is a stranger, block it, and keep Remote Desktop and file sharing off the internet.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60115" level="9">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4740$</field>
    <description>Windows: the account $(win.eventdata.targetUserName) was locked after failed logons.</description>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="60131" level="5">
    <if_sid>60104</if_sid>
    <field name="win.system.eventID">^4768$|^4769$|^4771$</field>
    <description>Windows: the domain controller refused a Kerberos ticket for $(win.eventdata.targetUserName).</description>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="98705" level="0">
    <if_sid>60131</if_sid>
    <field name="win.eventdata.status">^0x20$</field>
    <description>Windows: a Kerberos ticket has expired.</description>
  </rule>

  <rule id="98706" level="10" frequency="8" timeframe="240">
    <if_matched_sid>60131</if_matched_sid>
    <same_field>win.eventdata.ipAddress</same_field>
    <description>Windows: many Kerberos failures from $(win.eventdata.ipAddress).</description>
    <info>Means: The domain controller refused many logons from one address.</info>
    <info>Check: Look on that computer for a service or drive that still uses an old password.</info>
    <info>Do: If there is none, or many accounts were tried, disconnect the computer.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- The event has no address, so the scenarios count it by account. -->
  <rule id="98707" level="5">
    <if_sid>60104</if_sid>
    <field name="win.system.eventID">^4776$</field>
    <description>Windows: NTLM refused the credentials of $(win.eventdata.targetUserName).</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="98708" level="10" frequency="8" timeframe="240">
    <if_matched_sid>98707</if_matched_sid>
    <same_field>win.eventdata.targetUserName</same_field>
    <description>Windows: many NTLM failures for $(win.eventdata.targetUserName).</description>
    <info>Means: Somebody tried many wrong passwords for one account.</info>
    <info>Check: Ask its owner whether a device still uses an old password.</info>
    <info>Do: If not, block the workstation that the event names, and give the account a long password.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="98709" level="2">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4769$</field>
    <field name="win.eventdata.ticketEncryptionType">^0x17$</field>
    <field name="win.eventdata.serviceName" type="pcre2" negate="yes">\$$|^krbtgt$</field>
    <description>Windows: $(win.eventdata.targetUserName) got a service ticket with the weak cipher RC4.</description>
  </rule>

  <rule id="98710" level="10" frequency="8" timeframe="60">
    <if_matched_sid>98709</if_matched_sid>
    <same_field>win.eventdata.targetUserName</same_field>
    <description>Windows: $(win.eventdata.targetUserName) collects RC4 service tickets, as in Kerberoasting.</description>
    <info>Means: An account fetched many tickets from which the passwords of service accounts can be cracked.</info>
    <info>Check: Find out whether a security scan runs from this address.</info>
    <info>Do: If not, disable the account, and give the tickets' service accounts long new passwords.</info>
    <mitre>
      <id>T1558.003</id>
    </mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98711" level="8">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4768$</field>
    <field name="win.eventdata.preAuthType">^0$</field>
    <field name="win.eventdata.ticketEncryptionType">^0x17$</field>
    <description>Windows: ticket for $(win.eventdata.targetUserName) without pre-authentication; its password can be cracked offline.</description>
    <mitre>
      <id>T1558.004</id>
    </mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- An unknown service, an unsupported option, cipher or method, the prompt for pre-authentication, or a
       wrong clock. -->
  <rule id="97600" level="0">
    <if_sid>60131</if_sid>
    <field name="win.eventdata.status" type="pcre2">(?i)^0x(?:7|d|e|10|19|1b|25)$</field>
    <description>Windows: a Kerberos request failed for a reason other than its credentials.</description>
  </rule>

  <!-- The scenarios need this login to forgive the typing errors that 98707 has found. -->
  <rule id="97601" level="2">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4776$</field>
    <field name="win.eventdata.targetUserName" negate="yes" type="pcre2">\$$</field>
    <description>Windows: NTLM accepted the credentials of $(win.eventdata.targetUserName).</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97602" level="5">
    <if_sid>60104</if_sid>
    <field name="win.system.eventID">^6273$</field>
    <field name="win.eventdata.reasonCode">^8$|^16$</field>
    <description>Windows: the Network Policy Server rejected the name or password of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97603" level="2">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^6272$</field>
    <description>Windows: the Network Policy Server admitted $(dstuser).</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>
</group>
