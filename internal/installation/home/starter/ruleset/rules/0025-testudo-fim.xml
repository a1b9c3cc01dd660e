<!-- File integrity monitoring: files, registry keys and registry values. -->
<group name="ossec,syscheck,">

  <rule id="554" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_new_entry</decoded_as>
    <description>The file $(file) was added.</description>
    <group>syscheck_entry_added,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="550" level="7">
    <category>ossec</category>
    <decoded_as>syscheck_integrity_changed</decoded_as>
    <description>The file $(file) was modified.</description>
    <mitre><id>T1565.001</id></mitre>
    <group>syscheck_entry_modified,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="553" level="7">
    <category>ossec</category>
    <decoded_as>syscheck_deleted</decoded_as>
    <description>The file $(file) was deleted.</description>
    <mitre><id>T1070.004</id></mitre>
    <group>syscheck_entry_deleted,syscheck_file,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="598" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_key_added</decoded_as>
    <description>The registry key $(file) was added.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_added,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="594" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_key_modified</decoded_as>
    <description>The registry key $(file) was modified.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_modified,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="597" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_key_deleted</decoded_as>
    <description>The registry key $(file) was deleted.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_deleted,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="752" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_value_added</decoded_as>
    <description>The registry value $(value_name) in $(file) was added.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_added,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="750" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_value_modified</decoded_as>
    <description>The registry value $(value_name) in $(file) was modified.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_modified,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="751" level="5">
    <category>ossec</category>
    <decoded_as>syscheck_registry_value_deleted</decoded_as>
    <description>The registry value $(value_name) in $(file) was deleted.</description>
    <mitre><id>T1112</id></mitre>
    <group>syscheck_entry_deleted,syscheck_registry,pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

</group>
