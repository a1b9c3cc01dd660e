<!--
  Product: Microsoft Defender Antivirus
  Send: an agent's event channel `Microsoft-Windows-Windows Defender/Operational`; [collect it](../detect.md#collect-the-events)
  Detects: malware, blocked behaviour, protection turned off or weakened, exclusions
-->
<!--
  Microsoft Defender Antivirus. The names of its fields contain blanks.
-->
<group name="windows,windows_defender,">
  <rule id="62100" level="0">
    <if_sid>60005</if_sid>
    <field name="win.system.severityValue">^INFORMATION$</field>
    <description>Defender: information $(win.system.eventID).</description>
  </rule>

  <rule id="62101" level="0">
    <if_sid>60005</if_sid>
    <field name="win.system.severityValue">^WARNING$</field>
    <description>Defender: warning $(win.system.eventID).</description>
  </rule>

  <rule id="62102" level="5">
    <if_sid>60005</if_sid>
    <field name="win.system.severityValue">^ERROR$</field>
    <description>Defender: error $(win.system.eventID).</description>
    <group>system_error,</group>
  </rule>

  <rule id="62108" level="2">
    <if_sid>62100</if_sid>
    <field name="win.system.eventID">^1001$</field>
    <description>Defender: a scan has ended.</description>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="62130" level="2">
    <if_sid>62100</if_sid>
    <field name="win.system.eventID">^2000$</field>
    <description>Defender: new definitions are installed.</description>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="62123" level="12">
    <if_sid>62101</if_sid>
    <field name="win.system.eventID">^1116$</field>
    <description>Defender: found $(win.eventdata.threat Name).</description>
    <info>Means: Defender found a harmful or unwanted file.</info>
    <info>Check: See in Defender's protection history whether it was removed, and where it came from.</info>
    <info>Do: Run a full scan; if the file has run or is a hacking tool, disconnect the computer and change its users' passwords.</info>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="62122" level="12">
    <if_sid>62101</if_sid>
    <field name="win.system.eventID">^1015$</field>
    <description>Defender: a program behaves like $(win.eventdata.threat Name).</description>
    <info>Means: A running program acts like malware.</info>
    <info>Check: Look up the program's path in the alert, and ask the user what was started.</info>
    <info>Do: If the program is unknown, disconnect the computer, and run an offline scan.</info>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="62124" level="3">
    <if_sid>62100</if_sid>
    <field name="win.system.eventID">^1117$</field>
    <description>Defender: took action against $(win.eventdata.threat Name).</description>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="62126" level="14">
    <if_sid>62101, 62102</if_sid>
    <field name="win.system.eventID">^1119$</field>
    <description>Defender: can't remove $(win.eventdata.threat Name).</description>
    <info>Means: Defender found malware and could not remove it, so it may still run.</info>
    <info>Check: Read the path and the error in Defender's protection history.</info>
    <info>Do: Disconnect the computer, and run an offline scan or install Windows anew.</info>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="62152" level="10">
    <if_sid>62100</if_sid>
    <field name="win.system.eventID">^5001$</field>
    <description>Defender: real-time protection was turned off.</description>
    <info>Means: Defender no longer checks files and programs as they are used.</info>
    <info>Check: Find out whether an administrator did it, or another virus scanner was installed.</info>
    <info>Do: If not, turn it on again, run a full scan, and see who was logged on.</info>
    <mitre>
      <id>T1562.001</id>
    </mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="62157" level="10">
    <if_sid>62100</if_sid>
    <field name="win.system.eventID">^5010$</field>
    <description>Defender: the search for spyware was turned off.</description>
    <info>Means: Defender no longer looks for spyware on this computer.</info>
    <info>Check: Find out whether an administrator did it, or another virus scanner was installed.</info>
    <info>Do: If not, turn it on again, run a full scan, and see who was logged on.</info>
    <mitre>
      <id>T1562.001</id>
    </mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="62159" level="10">
    <if_sid>62100</if_sid>
    <field name="win.system.eventID">^5012$</field>
    <description>Defender: the search for viruses was turned off.</description>
    <info>Means: Defender no longer looks for viruses on this computer.</info>
    <info>Check: Find out whether an administrator did it, or another virus scanner was installed.</info>
    <info>Do: If not, turn it on again, run a full scan, and see who was logged on.</info>
    <mitre>
      <id>T1562.001</id>
    </mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <!-- Updates change settings all the time. -->
  <rule id="62154" level="2">
    <if_sid>62100</if_sid>
    <field name="win.system.eventID">^5007$</field>
    <description>Defender: a setting changed.</description>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="98760" level="9">
    <if_sid>62154</if_sid>
    <field name="win.eventdata.new Value" type="pcre2">(?i)\\Exclusions\\</field>
    <description>Defender: an exclusion was added.</description>
    <mitre>
      <id>T1562.001</id>
    </mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <!-- Tamper protection is on with 1 and 5. -->
  <rule id="97985" level="9">
    <if_sid>62154</if_sid>
    <field name="win.eventdata.new Value" type="pcre2">(?i)^(?!Default).*\\(?:Disable(?:(?:Realtime|Behavior)Monitoring|(?:IOAV|OnAccess)Protection|ScriptScanning|Anti(?:Spyware|Virus)|BlockAtFirstSeen) = 0x1|TamperProtection = 0x[04]|SpyNetReporting = 0x0)$</field>
    <description>Defender: a part of the protection was turned off.</description>
    <mitre><id>T1562.001</id></mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="97986" level="8">
    <if_sid>62154</if_sid>
    <field name="win.eventdata.old Value" type="pcre2"> = 0x1$</field>
    <field name="win.eventdata.new Value" type="pcre2">(?i)\\(?:Enable(?:ControlledFolderAccess|NetworkProtection)|ASR\\+Rules\\+[\w-]+) = 0x[02]$</field>
    <description>Defender: a guard against exploits or ransomware no longer blocks.</description>
    <mitre><id>T1562.001</id></mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <!-- The actions "allow" and "no action". -->
  <rule id="97987" level="9">
    <if_sid>62154</if_sid>
    <field name="win.eventdata.new Value" type="pcre2">(?i)\\Threat(?:ID|Severity)DefaultAction\\+\d+ = (?:0x)?[69]$</field>
    <description>Defender: it was told to leave threats alone.</description>
    <mitre><id>T1562.001</id></mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="97988" level="8">
    <if_sid>62100, 62101</if_sid>
    <field name="win.system.eventID">^5013$</field>
    <field name="win.eventdata.value" type="pcre2">(?i)\\Disable(?:(?:Realtime|Behavior)Monitoring|(?:IOAV|OnAccess)Protection|Anti(?:Spyware|Virus))\b(?! = (?:0x0|\(\)))|\\Exclusions\\</field>
    <description>Defender: tamper protection stopped an attempt to turn it off.</description>
    <mitre><id>T1562.001</id></mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <rule id="97989" level="7">
    <if_sid>62100, 62101</if_sid>
    <field name="win.system.eventID">^1009$</field>
    <description>Defender: $(win.eventdata.threat Name) was restored from quarantine.</description>
    <mitre><id>T1562.001</id></mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>

  <!-- Attack surface reduction. Its rule for LSASS also stops many ordinary programs that list processes. -->
  <rule id="97990" level="7">
    <if_sid>62101</if_sid>
    <field name="win.system.eventID">^1121$</field>
    <field name="win.eventdata.iD" type="pcre2" negate="yes">(?i)^9e6c4e1f-</field>
    <description>Defender: blocked what $(win.eventdata.process Name) tried with $(win.eventdata.path).</description>
    <mitre><id>T1204</id></mitre>
    <group>pci_dss_5.2,nist_800_53_SI.3,tsc_CC6.8,</group>
  </rule>
</group>
