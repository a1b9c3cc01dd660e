<!-- Inventory, the search for rootkits, and port scans. -->
<group name="ossec,">

  <rule id="221" level="0">
    <category>ossec</category>
    <decoded_as>syscollector</decoded_as>
    <description>The inventory has changed.</description>
    <group>syscollector,</group>
  </rule>

  <rule id="509" level="0">
    <category>ossec</category>
    <decoded_as>rootcheck</decoded_as>
    <description>Message of rootcheck.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="510" level="7">
    <if_sid>509</if_sid>
    <description>Rootcheck: $(title)</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="512" level="3">
    <if_sid>510</if_sid>
    <match>^Windows Audit</match>
    <description>A Windows setting fails an audit.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="513" level="9">
    <if_sid>510</if_sid>
    <match>^Windows Malware</match>
    <description>Rootcheck has found traces of Windows malware.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="514" level="2">
    <if_sid>510</if_sid>
    <match>^Application Found</match>
    <description>Rootcheck has found a listed application.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="515" level="0">
    <if_sid>510</if_sid>
    <regex>^Starting \S+ scan|^Ending \S+ scan</regex>
    <description>A scan starts or ends.</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="516" level="3">
    <if_sid>510</if_sid>
    <match>^System Audit</match>
    <description>A setting fails an audit: $(title)</description>
    <group>rootcheck,</group>
  </rule>

  <rule id="580" level="8">
    <category>ossec</category>
    <decoded_as>hostinfo_modified</decoded_as>
    <description>A port scan shows that a host's open ports have changed.</description>
    <group>hostinfo,</group>
  </rule>

  <rule id="581" level="8">
    <category>ossec</category>
    <decoded_as>hostinfo_new</decoded_as>
    <description>A port scan has found a new host.</description>
    <group>hostinfo,</group>
  </rule>

</group>
