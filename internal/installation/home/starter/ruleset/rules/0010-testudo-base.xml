<!--
  One root rule for each type of decoder. All other rules descend from these.

  "testudo ruleset install" replaces the files of this directory. Put your own
  rules into etc/rules.
-->
<group name="syslog,">
  <rule id="1" level="0" noalert="1">
    <category>syslog</category>
    <description>Log lines.</description>
  </rule>
</group>

<group name="firewall,">
  <rule id="2" level="0" noalert="1">
    <category>firewall</category>
    <description>Firewall events.</description>
  </rule>
</group>

<group name="ids,">
  <rule id="3" level="0" noalert="1">
    <category>ids</category>
    <description>Events of intrusion detection.</description>
  </rule>
</group>

<group name="web-log,">
  <rule id="4" level="0" noalert="1">
    <category>web-log</category>
    <description>Requests to web servers.</description>
  </rule>
</group>

<group name="squid,">
  <rule id="5" level="0" noalert="1">
    <category>squid</category>
    <description>Requests to proxies.</description>
  </rule>
</group>

<group name="windows,">
  <rule id="6" level="0" noalert="1">
    <category>windows</category>
    <description>Windows events.</description>
  </rule>
</group>

<group name="ossec,">
  <rule id="7" level="0" noalert="1">
    <category>ossec</category>
    <description>Events about agents and nodes.</description>
  </rule>
</group>
