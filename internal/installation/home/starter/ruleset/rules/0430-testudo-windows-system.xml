<!--
  Product: Windows System and Application logs
  Send: an agent's event channels `System` and `Application`
  Detects: new and crashed services, those of intruders and remote tools, disabled security and backup
    services, a cleared log, a copy of the directory's database, SQL Server's shell, errors
-->
<!--
  The System and Application logs of Windows. Event ids are unique only within a provider.
-->

<!-- What a service hardly ever runs. A shell or a host for scripts: -->
<var name="SERVICE_SHELL">%comspec%|\bcmd(?:\.exe)?\\?"? +/|powershell|\b(?:pwsh|mshta|rundll32|regsvr32|[cw]script)\b|\\pipe\\</var>

<!-- A file in a place where everybody can write, loose among the applications' data, or on a share: -->
<var name="SERVICE_PLACE">\\(?:temp|users\\+public|admin\$|perflogs|windows\\+tasks)\\|%(?:te?mp|public)%|recycle\.bin|(?:programdata|appdata|appdata\\+(?:roaming|local))%?\\+[\w.-]+\.(?:exe|bat|cmd|sys)\b|^\\?"?\\{2,}(?!systemroot\\|device\\)[\w-][\w.-]*\\</var>

<!-- The helper of a tool for remote commands. Some copy it to the root of ADMIN$, with eight random letters as its name. -->
<var name="SERVICE_REMOTE">psexesvc|paexec|remcomsvc|winexesvc|csexecsvc|^(?:%systemroot%|c:\\+windows)\\+(?-i:(?=[A-Z]*[a-z])(?=.[a-z]*[A-Z]))[a-z]{8}\.exe$</var>

<group name="windows,windows_system,">
  <rule id="61100" level="0">
    <if_sid>60002</if_sid>
    <field name="win.system.severityValue">^INFORMATION$</field>
    <description>Windows: information in the System log.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="61101" level="0">
    <if_sid>60002</if_sid>
    <field name="win.system.severityValue">^WARNING$</field>
    <description>Windows: warning in the System log.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="61102" level="5">
    <if_sid>60002</if_sid>
    <field name="win.system.severityValue">^ERROR$</field>
    <description>Windows: $(win.system.providerName) reports the error $(win.system.eventID).</description>
    <group>system_error,</group>
  </rule>

  <rule id="61103" level="9">
    <if_sid>60002</if_sid>
    <field name="win.system.severityValue">^CRITICAL$</field>
    <description>Windows: $(win.system.providerName) reports the critical error $(win.system.eventID).</description>
    <group>system_error,</group>
  </rule>

  <rule id="61104" level="3">
    <if_sid>61100</if_sid>
    <field name="win.system.eventID">^7040$</field>
    <field name="win.system.providerName">^Service Control Manager$</field>
    <description>Windows: the start type of the service $(win.eventdata.param1) changed.</description>
    <group>policy_changed,</group>
  </rule>

  <rule id="98740" level="2">
    <if_sid>61104</if_sid>
    <field name="win.eventdata.param4">^BITS$|^TrustedInstaller$</field>
    <description>Windows: an update service changed its start type.</description>
  </rule>

  <rule id="98741" level="9">
    <if_sid>61104</if_sid>
    <field name="win.eventdata.param4">^EventLog$|^WinDefend$|^MpsSvc$|^Sense$|^Sysmon$|^Sysmon64$|^WazuhSvc$</field>
    <description>Windows: the start type of the security service $(win.eventdata.param4) changed.</description>
    <mitre>
      <id>T1562.001</id>
    </mitre>
    <group>policy_changed,</group>
  </rule>

  <!-- The start types are in the language of the computer. In other languages, the parent alerts. -->
  <rule id="97975" level="3">
    <if_sid>98741</if_sid>
    <field name="win.eventdata.param3" type="pcre2">^auto start$</field>
    <description>Windows: the security service $(win.eventdata.param4) now starts with the computer.</description>
    <group>policy_changed,</group>
  </rule>

  <rule id="97976" level="8">
    <if_sid>61104</if_sid>
    <field name="win.eventdata.param4" type="pcre2">(?i)^(?:VSS|swprv|wbengine|SDRSVC|Veeam|BackupExec|WdNisSvc|wscsvc|SecurityHealthService|CSFalcon|SentinelAgent|Sophos|ekrn)</field>
    <field name="win.eventdata.param3" type="pcre2">^disabled$</field>
    <description>Windows: the backup or security service $(win.eventdata.param4) was disabled.</description>
    <mitre><id>T1489</id><id>T1562.001</id></mitre>
    <group>policy_changed,</group>
  </rule>

  <rule id="61105" level="9">
    <if_sid>61103</if_sid>
    <field name="win.system.eventID">^41$</field>
    <field name="win.system.providerName">^Microsoft-Windows-Kernel-Power$</field>
    <description>Windows: the computer restarted without a clean shutdown.</description>
  </rule>

  <rule id="61107" level="5">
    <if_sid>61102</if_sid>
    <field name="win.system.eventID">^7031$|^7034$</field>
    <field name="win.system.providerName">^Service Control Manager$</field>
    <description>Windows: the service $(win.eventdata.param1) crashed.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="97977" level="8">
    <if_sid>61107</if_sid>
    <field name="win.eventdata.param1" type="pcre2">^(?:Windows Event Log|Sysmon(?:64)?|Wazuh|(?:Microsoft|Windows) Defender (?:Antivirus|Advanced Threat Protection) Service)$</field>
    <description>Windows: the security service $(win.eventdata.param1) crashed or was killed.</description>
    <mitre><id>T1562.001</id></mitre>
    <group>service_availability,</group>
  </rule>

  <rule id="61110" level="10" frequency="8" timeframe="240">
    <if_matched_sid>61102</if_matched_sid>
    <same_location/>
    <same_field>testudo.host</same_field>
    <description>Windows: many errors in the System log.</description>
    <info>Means: Windows reported many errors within a few minutes, which is more often a fault than an attack.</info>
    <info>Check: Read the errors in the System log, and see whether they name a disk, a driver or a service.</info>
    <info>Do: Repair that part, and if it is a disk, back it up first.</info>
    <group>system_error,</group>
  </rule>

  <rule id="61138" level="5">
    <if_sid>61100</if_sid>
    <field name="win.system.eventID">^7045$</field>
    <field name="win.system.providerName">^Service Control Manager$</field>
    <description>Windows: the service $(win.eventdata.serviceName) was installed.</description>
    <mitre>
      <id>T1543.003</id>
    </mitre>
  </rule>

  <rule id="98742" level="12">
    <if_sid>61138</if_sid>
    <field name="win.eventdata.imagePath" type="pcre2">(?i)$SERVICE_SHELL|$SERVICE_PLACE|$SERVICE_REMOTE</field>
    <description>Windows: the new service $(win.eventdata.serviceName) runs a shell, a remote command or a temporary file.</description>
    <info>Means: Somebody ran a command with full rights through a new service, as intruders do to reach further computers.</info>
    <info>Check: Find out whether an administrator used a tool such as PsExec, or installed a program, at that time.</info>
    <info>Do: If not, disconnect the computer, and change the password of the account that logged on just before.</info>
    <mitre>
      <id>T1569.002</id>
    </mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- The same in the Security log, where a policy asks for it. -->
  <rule id="97978" level="12">
    <if_sid>60103</if_sid>
    <field name="win.system.eventID">^4697$</field>
    <field name="win.eventdata.serviceFileName" type="pcre2">(?i)$SERVICE_SHELL|$SERVICE_PLACE|$SERVICE_REMOTE</field>
    <description>Windows: the new service $(win.eventdata.serviceName) runs a shell, a remote command or a temporary file.</description>
    <info>Means: Somebody ran a command with full rights through a new service, as intruders do to reach further computers.</info>
    <info>Check: Find out whether an administrator used a tool such as PsExec, or installed a program, at that time.</info>
    <info>Do: If not, disconnect the computer, and change the password of the account that logged on just before.</info>
    <mitre><id>T1569.002</id></mitre>
    <group>windows_security,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97979" level="10">
    <if_sid>61138</if_sid>
    <field name="win.eventdata.imagePath" type="pcre2">(?i)mimidrv|pwdump|fgexec|gsecdump|cachedump|\b(?:wce|dumpsvc)\.exe|\b(?:rtcore64|gdrv|dbutil_2_3|truesight|zam(?:guard)?64|kprocesshacker|mhyprot2|iqvw64e|winpmem\w*)\.sys</field>
    <description>Windows: the new service $(win.eventdata.serviceName) is a tool or driver that steals passwords or ends security programs.</description>
    <info>Means: A tool or a flawed driver was installed that gives access to all memory of the computer.</info>
    <info>Check: Find out whether it came with a hardware utility that somebody installed at that time.</info>
    <info>Do: If not, disconnect the computer, and change the passwords of everybody who has logged on to it.</info>
    <mitre><id>T1543.003</id><id>T1068</id></mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97980" level="8">
    <if_sid>61138</if_sid>
    <field name="win.eventdata.imagePath" type="pcre2">(?i)anydesk|screenconnect|rustdesk|ateraagent|splashtop|meshagent|tacticalrmm|netsupport|\b(?:ngrok|cloudflared|chisel|frpc|plink|ncat|nc(?:64)?)\.exe</field>
    <description>Windows: the new service $(win.eventdata.serviceName) lets somebody in from outside.</description>
    <mitre><id>T1219</id><id>T1572</id></mitre>
  </rule>
</group>

<group name="windows,windows_application,">
  <rule id="97981" level="10">
    <if_sid>60003</if_sid>
    <field name="win.system.eventID">^325$</field>
    <field name="win.system.providerName" type="pcre2">^ESENT$</field>
    <field name="win.eventdata.data" type="pcre2">(?i)^(?!.*:\\+Windows\\+NTDS\\+ntds\.dit).*ntds\.dit</field>
    <description>Windows: the database with all password hashes of the domain was copied.</description>
    <info>Means: Whoever has this copy can log on as any user of the domain.</info>
    <info>Check: Find out whether an administrator is setting up a domain controller, or made media for one.</info>
    <info>Do: If not, change all passwords of the domain, and reset that of krbtgt twice.</info>
    <mitre><id>T1003.003</id></mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97982" level="9">
    <if_sid>60003</if_sid>
    <field name="win.system.eventID">^15457$</field>
    <field name="win.system.providerName" type="pcre2">^MSSQL</field>
    <field name="win.eventdata.data" type="pcre2">^(?:xp_cmdshell|Ole Automation Procedures), 0, 1$</field>
    <description>Windows: SQL Server was allowed to run commands of the system.</description>
    <mitre><id>T1505.001</id></mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>
</group>
