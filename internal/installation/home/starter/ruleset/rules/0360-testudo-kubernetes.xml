<!--
  Product: Kubernetes
  Send: the API server's audit log as JSON lines; rules about a request's content need the audit level
    `Request`
  Detects: invalid credentials, forbidden and anonymous requests, commands in pods, read secrets,
    privileged pods, changed roles, new cluster administrators
-->
<!--
  The audit log of the Kubernetes API server. Rules about requestObject need the
  audit level Request. Clients can add to sourceIPs, so the rules count by user.
-->
<group name="kubernetes,">
  <rule id="98650" level="0">
    <decoded_as>json</decoded_as>
    <field name="apiVersion">^audit.k8s.io/</field>
    <description>Kubernetes: audit event.</description>
  </rule>

  <rule id="98651" level="0">
    <if_sid>98650</if_sid>
    <field name="stage">^ResponseComplete$</field>
    <field name="responseStatus.code">^2</field>
    <description>Kubernetes: a request succeeded.</description>
  </rule>

  <rule id="98652" level="5">
    <if_sid>98650</if_sid>
    <field name="responseStatus.code">^401$</field>
    <description>Kubernetes: a request has invalid credentials.</description>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- Load balancers get this answer if anonymous requests are off. -->
  <rule id="97590" level="0">
    <if_sid>98650</if_sid>
    <field name="responseStatus.code">^401$</field>
    <field name="requestURI" type="pcre2">^/(?:healthz|livez|readyz)(?:\?|$)</field>
    <description>Kubernetes: a health check has no credentials.</description>
  </rule>

  <rule id="98653" level="4">
    <if_sid>98650</if_sid>
    <field name="stage">^ResponseComplete$</field>
    <field name="responseStatus.code">^403$</field>
    <description>Kubernetes: a request of $(user.username) is forbidden.</description>
    <group>access_denied,pci_dss_10.2.4,nist_800_53_AC.3,tsc_CC6.1,</group>
  </rule>

  <rule id="98654" level="10" frequency="10" timeframe="60">
    <if_matched_sid>98653</if_matched_sid>
    <same_field>user.username</same_field>
    <description>Kubernetes: many forbidden requests of $(user.username).</description>
    <info>Means: One account keeps asking Kubernetes for things that it may not do, as somebody does who explores a stolen token.</info>
    <info>Check: See whether the account belongs to a program that was just installed or changed, and lacks a permission.</info>
    <info>Do: If not, replace the account's token, and examine the pod or machine that the requests come from.</info>
    <mitre>
      <id>T1613</id>
    </mitre>
    <group>access_denied,recon,pci_dss_10.2.4,nist_800_53_AC.3,tsc_CC6.1,</group>
  </rule>

  <rule id="98655" level="6">
    <if_sid>98650</if_sid>
    <field name="stage">^ResponseStarted$</field>
    <field name="responseStatus.code">^101$</field>
    <field name="objectRef.subresource">^exec$|^attach$</field>
    <description>Kubernetes: $(user.username) runs a command in the pod $(objectRef.namespace)/$(objectRef.name).</description>
    <mitre>
      <id>T1609</id>
    </mitre>
  </rule>

  <rule id="98656" level="5">
    <if_sid>98650</if_sid>
    <field name="stage">^ResponseStarted$</field>
    <field name="responseStatus.code">^101$</field>
    <field name="objectRef.subresource">^portforward$</field>
    <description>Kubernetes: $(user.username) forwards a port of the pod $(objectRef.namespace)/$(objectRef.name).</description>
  </rule>

  <!-- Joining nodes read cluster-info without credentials. -->
  <rule id="98657" level="12">
    <if_sid>98651</if_sid>
    <field name="user.username">^system:anonymous$</field>
    <field name="objectRef.resource">\w</field>
    <field name="requestURI" type="pcre2" negate="yes">^/api/v1/namespaces/kube-public/configmaps/cluster-info(?:\?|$)</field>
    <description>Kubernetes: an anonymous client has access to $(objectRef.resource).</description>
    <info>Means: Kubernetes has allowed a request from somebody who didn't log in.</info>
    <info>Check: Look for role bindings that name system:anonymous or system:unauthenticated, and see what they allow.</info>
    <info>Do: Remove those that you didn't intend, and replace the secrets that they exposed.</info>
    <mitre>
      <id>T1133</id>
    </mitre>
  </rule>

  <!-- Nodes, controllers and service accounts read secrets all day. -->
  <rule id="98658" level="5">
    <if_sid>98651</if_sid>
    <field name="objectRef.resource">^secrets$</field>
    <field name="verb">^get$|^list$|^watch$</field>
    <field name="user.username" type="pcre2" negate="yes">^system:(?:node:|serviceaccount:|kube-|apiserver$)</field>
    <description>Kubernetes: $(user.username) read secrets.</description>
    <mitre>
      <id>T1552.007</id>
    </mitre>
  </rule>

  <rule id="98659" level="0">
    <if_sid>98651</if_sid>
    <field name="verb">^create$|^update$|^patch$|^delete$|^deletecollection$</field>
    <field name="user.username" negate="yes">^system:anonymous$</field>
    <description>Kubernetes: an object changed.</description>
  </rule>

  <!-- Controllers and nodes only repeat what somebody has asked for. -->
  <rule id="98660" level="0">
    <if_sid>98659</if_sid>
    <field name="objectRef.resource">^pods$|^deployments$|^daemonsets$|^statefulsets$|^replicasets$|^jobs$|^cronjobs$</field>
    <field name="user.username" type="pcre2" negate="yes">^system:(?:node:|serviceaccount:kube-system:[\w-]+-controller$)</field>
    <description>Kubernetes: a workload changed.</description>
  </rule>

  <rule id="98661" level="10">
    <if_sid>98660</if_sid>
    <regex type="pcre2">"privileged": ?true</regex>
    <description>Kubernetes: $(user.username) deployed a privileged container in $(objectRef.namespace).</description>
    <info>Means: Somebody deployed a privileged container, which can take over the machine that it runs on.</info>
    <info>Check: Ask whether it is a planned system component, such as a network or storage driver, and whether you know its image.</info>
    <info>Do: If not, delete it, replace the account's credentials, and rebuild the machines that it ran on.</info>
    <mitre>
      <id>T1610</id>
      <id>T1611</id>
    </mitre>
  </rule>

  <rule id="98662" level="8">
    <if_sid>98660</if_sid>
    <regex type="pcre2">"host(?:PID|IPC|Network)": ?true</regex>
    <description>Kubernetes: $(user.username) deployed a pod that shares namespaces with its node.</description>
    <mitre>
      <id>T1611</id>
    </mitre>
  </rule>

  <rule id="98663" level="10">
    <if_sid>98660</if_sid>
    <regex type="pcre2">"hostPath": ?\{[^}]*"path": ?"/(?:etc|root|proc|etc/kubernetes[^"]*|var/lib/kubelet|[^"]*\.sock)?/?"</regex>
    <description>Kubernetes: $(user.username) deployed a pod that mounts a sensitive path of its node.</description>
    <info>Means: Somebody deployed a pod that can reach sensitive files of the machine that it runs on, and so may take it over.</info>
    <info>Check: Ask whether it is a planned system component, such as a monitoring agent, and whether you know its image.</info>
    <info>Do: If not, delete it, replace the account's credentials, and rebuild the machines that it ran on.</info>
    <mitre>
      <id>T1611</id>
    </mitre>
  </rule>

  <rule id="98664" level="5">
    <if_sid>98659</if_sid>
    <field name="objectRef.resource">^roles$|^clusterroles$|^rolebindings$|^clusterrolebindings$</field>
    <description>Kubernetes: $(user.username) changed $(objectRef.resource).</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>policy_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98665" level="12">
    <if_sid>98664</if_sid>
    <field name="requestObject.roleRef.name">^cluster-admin$</field>
    <description>Kubernetes: $(user.username) granted the role cluster-admin.</description>
    <info>Means: An account or group was given full control of the Kubernetes cluster.</info>
    <info>Check: Ask the named user whether they meant to, and see whom the binding names.</info>
    <info>Do: If it wasn't planned, delete the binding, replace the credentials of both accounts, and review what they did.</info>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>policy_changed,admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98666" level="7">
    <if_sid>98659</if_sid>
    <field name="objectRef.resource">^mutatingwebhookconfigurations$|^validatingwebhookconfigurations$</field>
    <field name="verb">^create|^delete</field>
    <description>Kubernetes: $(user.username) added or removed an admission webhook.</description>
    <group>policy_changed,</group>
  </rule>

  <rule id="98667" level="7">
    <if_sid>98659</if_sid>
    <field name="objectRef.resource">^events$</field>
    <field name="verb">^delete</field>
    <field name="user.username" negate="yes">^system:serviceaccount:kube-system:namespace-controller$</field>
    <description>Kubernetes: $(user.username) deleted events.</description>
    <mitre>
      <id>T1070</id>
    </mitre>
  </rule>
</group>
