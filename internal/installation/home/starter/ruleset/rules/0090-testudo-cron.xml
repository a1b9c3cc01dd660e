<!--
  Product: cron
  Send: the journal or syslog
  Detects: changed crontabs
-->
<group name="syslog,cron,">

  <rule id="2830" level="0">
    <decoded_as>cron</decoded_as>
    <description>Message of cron.</description>
  </rule>

  <rule id="2832" level="5">
    <if_sid>2830</if_sid>
    <action>REPLACE</action>
    <description>cron: $(srcuser) changed the crontab of $(dstuser).</description>
    <mitre><id>T1053.003</id></mitre>
    <group>pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

  <rule id="2833" level="8">
    <if_sid>2832</if_sid>
    <user>^root$</user>
    <description>cron: the crontab of root changed.</description>
    <info>Means: The jobs that run regularly as root have changed, which is also how intruders come back.</info>
    <info>Check: Read them with 'sudo crontab -l', and ask the administrators about any that you don't know.</info>
    <info>Do: If nobody added the job, keep a copy, remove it, and disconnect the host.</info>
    <mitre><id>T1053.003</id></mitre>
    <group>pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

  <rule id="2834" level="2">
    <if_sid>2830</if_sid>
    <action>BEGIN EDIT</action>
    <description>cron: $(srcuser) edits a crontab.</description>
  </rule>

  <rule id="98060" level="5">
    <if_sid>2830</if_sid>
    <action>DELETE</action>
    <description>cron: the crontab of $(dstuser) was deleted.</description>
    <group>pci_dss_10.2.7,nist_800_53_CM.3,tsc_CC8.1,</group>
  </rule>

  <rule id="98061" level="5">
    <if_sid>2830</if_sid>
    <action>AUTH</action>
    <description>cron: $(srcuser) may not use crontab.</description>
    <group>access_denied,</group>
  </rule>

  <rule id="98062" level="5">
    <if_sid>2830</if_sid>
    <regex type="pcre2">^\(\S+\) (?:INSECURE MODE|BAD FILE MODE|WRONG FILE OWNER|ERROR \(Syntax error)</regex>
    <description>cron: a crontab is ignored because of its syntax, owner or mode.</description>
  </rule>

  <rule id="98063" level="10">
    <if_sid>2830</if_sid>
    <field name="command" type="pcre2">\b(?:curl|wget) [^;]*[^|]\| *(?:/\S+/)?(?:ba|da)?sh\b</field>
    <description>cron: a job of $(dstuser) pipes a download into a shell.</description>
    <info>Means: A scheduled job runs whatever an address on the network sends, as malware does to come back.</info>
    <info>Check: Find the job with crontab -l or in /etc/cron.d, and ask whether somebody knows the address.</info>
    <info>Do: If not, remove the job, end the programs that it started, and find out how the account was taken.</info>
    <mitre><id>T1053.003</id><id>T1105</id></mitre>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

</group>
