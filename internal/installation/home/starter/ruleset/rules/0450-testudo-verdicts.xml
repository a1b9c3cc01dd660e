<!--
  Product: VirusTotal, Maltiverse
  Send: the answers of their `integration` programs
  Detects: malicious files and addresses, errors of the service
-->
<!-- What Wazuh's programs for VirusTotal and Maltiverse send back about an alert. -->
<group name="virustotal,">

  <rule id="87100" level="0">
    <decoded_as>json</decoded_as>
    <field name="integration">^virustotal$</field>
    <description>Answer of VirusTotal.</description>
    <options>no_full_log</options>
  </rule>

  <rule id="87101" level="3">
    <if_sid>87100</if_sid>
    <field name="virustotal.error">^204$</field>
    <description>VirusTotal didn't check a file: the API key's quota is used up.</description>
    <options>no_full_log</options>
  </rule>

  <rule id="87102" level="3">
    <if_sid>87100</if_sid>
    <field name="virustotal.error">^403$</field>
    <description>VirusTotal didn't check a file: it refuses the API key.</description>
    <options>no_full_log</options>
    <group>gdpr_IV_35.7.d,gdpr_IV_32.2,</group>
  </rule>

  <rule id="87106" level="3">
    <if_sid>87100</if_sid>
    <field name="virustotal.error">^408$</field>
    <description>VirusTotal didn't check a file: it didn't answer in time.</description>
    <options>no_full_log</options>
    <group>gdpr_IV_35.7.d,gdpr_IV_32.2,</group>
  </rule>

  <rule id="98130" level="3">
    <if_sid>87100</if_sid>
    <field name="virustotal.error" type="pcre2">\S</field>
    <description>VirusTotal didn't check a file: it answered with status $(virustotal.error).</description>
    <options>no_full_log</options>
  </rule>

  <rule id="87103" level="3">
    <if_sid>87100</if_sid>
    <field name="virustotal.found">^0$</field>
    <description>VirusTotal doesn't know $(virustotal.source.file).</description>
    <options>no_full_log</options>
  </rule>

  <rule id="87104" level="3">
    <if_sid>87100</if_sid>
    <field name="virustotal.found">^1$</field>
    <field name="virustotal.malicious">^0$</field>
    <description>VirusTotal: no engine objects to $(virustotal.source.file).</description>
    <options>no_full_log</options>
  </rule>

  <rule id="87105" level="12">
    <if_sid>87100</if_sid>
    <field name="virustotal.malicious">^1$</field>
    <description>VirusTotal: $(virustotal.positives) of $(virustotal.total) engines call $(virustotal.source.file) malicious.</description>
    <info>Means: Virus scanners at VirusTotal call a file on this host malicious.</info>
    <info>Check: Open the file's report at VirusTotal; if only one or two scanners object, they may be wrong.</info>
    <info>Do: If many agree, disconnect the host, remove the file, and find out how it came there and whether it ran.</info>
    <options>no_full_log</options>
    <mitre><id>T1203</id></mitre>
    <group>pci_dss_10.6.1,pci_dss_11.4,gdpr_IV_35.7.d,</group>
  </rule>

</group>

<group name="maltiverse,">

  <rule id="99700" level="10">
    <decoded_as>json</decoded_as>
    <field name="integration">^maltiverse$</field>
    <description>Maltiverse answered about $(threat.indicator.name); the confidence of a threat is $(threat.indicator.confidence).</description>
    <info>Means: Maltiverse was asked about an address, name or file from an earlier alert, and its answer has no clear rating.</info>
    <info>Check: Search the alerts for that address, name or file to see what it did on your hosts.</info>
    <info>Do: Block or remove it only if those alerts show something hostile.</info>
    <options>no_full_log</options>
  </rule>

  <rule id="99701" level="12">
    <if_sid>99700</if_sid>
    <field name="threat.software.id" type="pcre2">^S\d+$</field>
    <description>Maltiverse links $(threat.indicator.name) to the attack software $(threat.software.name) ($(threat.software.id)).</description>
    <info>Means: Maltiverse links an address, name or file from an earlier alert to a known attack program.</info>
    <info>Check: Search the alerts for it, and see whether one of your hosts connected to it or ran it.</info>
    <info>Do: If so, disconnect that host and scan it for malware; if it only tried to get in, block it.</info>
    <options>no_full_log</options>
  </rule>

  <rule id="99702" level="12">
    <if_sid>99700</if_sid>
    <field name="threat.indicator.confidence">^High$|^Medium$|^Low$</field>
    <description>Maltiverse lists $(threat.indicator.name) as a threat; the confidence is $(threat.indicator.confidence).</description>
    <info>Means: Maltiverse lists an address, name or file from an earlier alert as a threat.</info>
    <info>Check: Search the alerts for it, and see whether it logged in, or one of your hosts connected to it or ran it.</info>
    <info>Do: If so, disconnect that host and scan it for malware; if it only tried to get in, block it.</info>
    <options>no_full_log</options>
  </rule>

  <!-- The program passes an error on as if it were a verdict, without a classification. -->
  <rule id="98131" level="5">
    <if_sid>99700</if_sid>
    <field name="threat.indicator.confidence">^Not Specified$</field>
    <field name="maltiverse.source.message" type="pcre2">\S</field>
    <description>Maltiverse didn't check $(threat.indicator.name): $(maltiverse.source.message)</description>
    <options>no_full_log</options>
  </rule>

  <rule id="98132" level="3">
    <if_sid>98131</if_sid>
    <field name="maltiverse.source.message" type="pcre2">(?i)^not found</field>
    <description>Maltiverse doesn't know $(threat.indicator.name).</description>
    <options>no_full_log</options>
  </rule>

</group>
