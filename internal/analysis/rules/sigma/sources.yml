# The built-in sources, in the format of a mapping file (docs/reference/sigma.md#mapping-files).
sources:
  # Windows: all channels, and each by itself
  - {logsource: {product: windows}, format: windows}
  - {logsource: {product: windows, service: application}, format: windows, when: {_channel: Application}}
  - {logsource: {product: windows, service: security}, format: windows, when: {_channel: Security}}
  - {logsource: {product: windows, service: system}, format: windows, when: {_channel: System}}
  - {logsource: {product: windows, service: application-experience}, format: windows, when: {_channel: Microsoft-Windows-Application-Experience/*}}
  - {logsource: {product: windows, service: applocker}, format: windows, when: {_channel: Microsoft-Windows-AppLocker/*}}
  - {logsource: {product: windows, service: appmodel-runtime}, format: windows, when: {_channel: Microsoft-Windows-AppModel-Runtime/Admin}}
  - {logsource: {product: windows, service: appxdeployment-server}, format: windows, when: {_channel: Microsoft-Windows-AppXDeploymentServer/Operational}}
  - {logsource: {product: windows, service: appxpackaging-om}, format: windows, when: {_channel: Microsoft-Windows-AppxPackaging/Operational}}
  - {logsource: {product: windows, service: bitlocker}, format: windows, when: {_channel: Microsoft-Windows-BitLocker/BitLocker Management}}
  - {logsource: {product: windows, service: bits-client}, format: windows, when: {_channel: Microsoft-Windows-Bits-Client/Operational}}
  - {logsource: {product: windows, service: capi2}, format: windows, when: {_channel: Microsoft-Windows-CAPI2/Operational}}
  - {logsource: {product: windows, service: certificateservicesclient-lifecycle-system}, format: windows, when: {_channel: Microsoft-Windows-CertificateServicesClient-Lifecycle-System/Operational}}
  - {logsource: {product: windows, service: codeintegrity-operational}, format: windows, when: {_channel: Microsoft-Windows-CodeIntegrity/Operational}}
  - {logsource: {product: windows, service: dhcp}, format: windows, when: {_channel: Microsoft-Windows-DHCP-Server/Operational}}
  - {logsource: {product: windows, service: diagnosis-scripted}, format: windows, when: {_channel: Microsoft-Windows-Diagnosis-Scripted/Operational}}
  - {logsource: {product: windows, service: dns-client}, format: windows, when: {_channel: [Microsoft-Windows-DNS-Client/Operational, Microsoft-Windows-DNS Client Events/Operational]}}
  - {logsource: {product: windows, service: dns-server}, format: windows, when: {_channel: DNS Server}}
  - {logsource: {product: windows, service: dns-server-analytic}, format: windows, when: {_channel: [Microsoft-Windows-DNS-Server/Analytical, Microsoft-Windows-DNSServer/Analytical]}}
  - {logsource: {product: windows, service: dns-server-audit}, format: windows, when: {_channel: [Microsoft-Windows-DNS-Server/Audit, Microsoft-Windows-DNSServer/Audit]}}
  - {logsource: {product: windows, service: driver-framework}, format: windows, when: {_channel: Microsoft-Windows-DriverFrameworks-UserMode/Operational}}
  - {logsource: {product: windows, service: firewall-as}, format: windows, when: {_channel: Microsoft-Windows-Windows Firewall With Advanced Security/Firewall}}
  - {logsource: {product: windows, service: hyper-v-worker}, format: windows, when: {_channel: Microsoft-Windows-Hyper-V-Worker*}}
  - {logsource: {product: windows, service: iis-configuration}, format: windows, when: {_channel: Microsoft-IIS-Configuration/Operational}}
  - {logsource: {product: windows, service: kernel-event-tracing}, format: windows, when: {_channel: Microsoft-Windows-Kernel-EventTracing*}}
  - {logsource: {product: windows, service: kernel-shimengine}, format: windows, when: {_channel: Microsoft-Windows-Kernel-ShimEngine/*}}
  - {logsource: {product: windows, service: ldap}, format: windows, when: {_channel: Microsoft-Windows-LDAP-Client/Debug}}
  - {logsource: {product: windows, service: lsa-server}, format: windows, when: {_channel: Microsoft-Windows-LSA/Operational}}
  - {logsource: {product: windows, service: microsoft-servicebus-client}, format: windows, when: {_channel: Microsoft-ServiceBus-Client*}}
  - {logsource: {product: windows, service: msexchange-management}, format: windows, when: {_channel: MSExchange Management}}
  - {logsource: {product: windows, service: ntfs}, format: windows, when: {_channel: Microsoft-Windows-Ntfs/Operational}}
  - {logsource: {product: windows, service: ntlm}, format: windows, when: {_channel: Microsoft-Windows-NTLM/Operational}}
  - {logsource: {product: windows, service: openssh}, format: windows, when: {_channel: OpenSSH/Operational}}
  - {logsource: {product: windows, service: powershell}, format: windows, when: {_channel: &powershell [Microsoft-Windows-PowerShell/Operational, PowerShellCore/Operational]}}
  - {logsource: {product: windows, service: powershell-classic}, format: windows, when: {_channel: &classic Windows PowerShell}}
  - {logsource: {product: windows, service: printservice-admin}, format: windows, when: {_channel: Microsoft-Windows-PrintService/Admin}}
  - {logsource: {product: windows, service: printservice-operational}, format: windows, when: {_channel: Microsoft-Windows-PrintService/Operational}}
  - {logsource: {product: windows, service: security-mitigations}, format: windows, when: {_channel: Microsoft-Windows-Security-Mitigations/*}}
  - {logsource: {product: windows, service: sense}, format: windows, when: {_channel: Microsoft-Windows-SENSE/Operational}}
  - {logsource: {product: windows, service: servicebus-client}, format: windows, when: {_channel: Microsoft-ServiceBus-Client*}}
  - {logsource: {product: windows, service: shell-core}, format: windows, when: {_channel: Microsoft-Windows-Shell-Core/Operational}}
  - {logsource: {product: windows, service: smbclient-connectivity}, format: windows, when: {_channel: Microsoft-Windows-SmbClient/Connectivity}}
  - {logsource: {product: windows, service: smbclient-security}, format: windows, when: {_channel: Microsoft-Windows-SmbClient/Security}}
  - {logsource: {product: windows, service: smbserver-connectivity}, format: windows, when: {_channel: Microsoft-Windows-SMBServer/Connectivity}}
  - {logsource: {product: windows, service: sysmon}, format: windows, when: {_channel: &sysmon Microsoft-Windows-Sysmon/Operational}}
  - {logsource: {product: windows, service: taskscheduler}, format: windows, when: {_channel: Microsoft-Windows-TaskScheduler/Operational}}
  - {logsource: {product: windows, service: terminalservices-localsessionmanager}, format: windows, when: {_channel: Microsoft-Windows-TerminalServices-LocalSessionManager/Operational}}
  - {logsource: {product: windows, service: vhdmp}, format: windows, when: {_channel: [Microsoft-Windows-VHDMP/Operational, Microsoft-Windows-VHDMP-Operational]}}
  - {logsource: {product: windows, service: windefend}, format: windows, when: {_channel: &defender Microsoft-Windows-Windows Defender/Operational}, fields: {Feature_Name: FeatureName}}
  - {logsource: {product: windows, service: wmi}, format: windows, when: {_channel: Microsoft-Windows-WMI-Activity/Operational}}
  - {logsource: {product: rpc_firewall, category: application}, format: windows, when: {_channel: RPCFW}}

  # Windows: the categories
  - {logsource: {product: windows, category: process_creation, service: '*'}, format: windows, when: {EventID: 1, _channel: *sysmon}}
  - {logsource: {product: windows, category: file_change, service: '*'}, format: windows, when: {EventID: 2, _channel: *sysmon}}
  - {logsource: {product: windows, category: network_connection, service: '*'}, format: windows, when: {EventID: 3, _channel: *sysmon}}
  - {logsource: {product: windows, category: sysmon_status, service: '*'}, format: windows, when: {EventID: [4, 16], _channel: *sysmon}}
  - {logsource: {product: windows, category: process_termination, service: '*'}, format: windows, when: {EventID: 5, _channel: *sysmon}}
  - {logsource: {product: windows, category: driver_load, service: '*'}, format: windows, when: {EventID: 6, _channel: *sysmon}}
  - {logsource: {product: windows, category: image_load, service: '*'}, format: windows, when: {EventID: 7, _channel: *sysmon}}
  - {logsource: {product: windows, category: create_remote_thread, service: '*'}, format: windows, when: {EventID: 8, _channel: *sysmon}}
  - {logsource: {product: windows, category: raw_access_thread, service: '*'}, format: windows, when: {EventID: 9, _channel: *sysmon}}
  - {logsource: {product: windows, category: process_access, service: '*'}, format: windows, when: {EventID: 10, _channel: *sysmon}}
  - {logsource: {product: windows, category: file_event, service: '*'}, format: windows, when: {EventID: 11, _channel: *sysmon}}
  - {logsource: {product: windows, category: registry_event, service: '*'}, format: windows, when: {EventID: [12, 13, 14], _channel: *sysmon}}
  - {logsource: {product: windows, category: registry_add, service: '*'}, format: windows, when: {EventID: 12, _channel: *sysmon, EventType: Create*}}
  - {logsource: {product: windows, category: registry_delete, service: '*'}, format: windows, when: {EventID: 12, _channel: *sysmon, EventType: Delete*}}
  - {logsource: {product: windows, category: registry_set, service: '*'}, format: windows, when: {EventID: 13, _channel: *sysmon}}
  - {logsource: {product: windows, category: registry_rename, service: '*'}, format: windows, when: {EventID: 14, _channel: *sysmon}}
  - {logsource: {product: windows, category: create_stream_hash, service: '*'}, format: windows, when: {EventID: 15, _channel: *sysmon}}
  - {logsource: {product: windows, category: pipe_created, service: '*'}, format: windows, when: {EventID: [17, 18], _channel: *sysmon}}
  - {logsource: {product: windows, category: wmi_event, service: '*'}, format: windows, when: {EventID: [19, 20, 21], _channel: *sysmon}}
  - {logsource: {product: windows, category: dns_query, service: '*'}, format: windows, when: {EventID: 22, _channel: *sysmon}}
  - {logsource: {product: windows, category: file_delete, service: '*'}, format: windows, when: {EventID: [23, 26], _channel: *sysmon}}
  - {logsource: {product: windows, category: clipboard_capture, service: '*'}, format: windows, when: {EventID: 24, _channel: *sysmon}}
  - {logsource: {product: windows, category: clipboard_change, service: '*'}, format: windows, when: {EventID: 24, _channel: *sysmon}}
  - {logsource: {product: windows, category: process_tampering, service: '*'}, format: windows, when: {EventID: 25, _channel: *sysmon}}
  - {logsource: {product: windows, category: file_delete_detected, service: '*'}, format: windows, when: {EventID: 26, _channel: *sysmon}}
  - {logsource: {product: windows, category: file_block_executable, service: '*'}, format: windows, when: {EventID: 27, _channel: *sysmon}}
  - {logsource: {product: windows, category: file_block_shredding, service: '*'}, format: windows, when: {EventID: 28, _channel: *sysmon}}
  - {logsource: {product: windows, category: file_executable_detected, service: '*'}, format: windows, when: {EventID: 29, _channel: *sysmon}}
  - {logsource: {product: windows, category: sysmon_error, service: '*'}, format: windows, when: {EventID: 255, _channel: *sysmon}}
  - {logsource: {product: windows, category: ps_module, service: '*'}, format: windows, when: {EventID: 4103, _channel: *powershell}}
  - {logsource: {product: windows, category: ps_script, service: '*'}, format: windows, when: {EventID: 4104, _channel: *powershell}}
  - {logsource: {product: windows, category: ps_classic_start, service: '*'}, format: windows, when: {EventID: 400, _channel: *classic}}
  - {logsource: {product: windows, category: ps_classic_provider_start, service: '*'}, format: windows, when: {EventID: 600, _channel: *classic}}
  - {logsource: {product: windows, category: ps_classic_script, service: '*'}, format: windows, when: {EventID: 800, _channel: *classic}}
  - logsource: {product: windows, category: process_creation, service: '*'}
    format: windows
    when: {EventID: 4688, _channel: Security}
    fields:
      Image: NewProcessName
      ParentImage: ParentProcessName
      ProcessId: NewProcessId
      ParentProcessId: ProcessId
      IntegrityLevel: MandatoryLabel
      LogonId: SubjectLogonId
      User: SubjectUserName
  # With this service, a rule for processes also sees PowerShell's script blocks as command lines.
  - logsource: {product: windows, category: process_creation, service: commands}
    format: windows
    when: {EventID: 4104, _channel: *powershell}
    fields: {CommandLine: ScriptBlockText}
  - logsource: {category: antivirus}
    format: windows
    when: {EventID: [1006, 1007, 1008, 1009, 1010, 1011, 1012, 1015, 1017, 1018, 1019, 1115, 1116, 1117], _channel: *defender}
    fields: {Signature: ThreatName, Filename: Path}
  - {logsource: {category: dns}, format: windows, when: {EventID: 22, _channel: *sysmon}, fields: {query: QueryName, answer: QueryResults}}

  # Linux
  - {logsource: {product: linux, service: auditd}, format: auditd}
  - logsource: {product: linux, category: process_creation}
    format: auditd-event
    when: {CommandLine|exists: true}
    fields: &process
      Image: exe
      CurrentDirectory: cwd
      ProcessId: pid
      ParentProcessId: ppid
      LogonId: auid
      DestinationIp: laddr
      DestinationPort: lport
  - {logsource: {product: linux, category: file_event}, format: auditd-event, when: {TargetFilename|exists: true}, fields: *process}
  - {logsource: {product: linux, category: network_connection}, format: auditd-event, when: {Initiated: true, laddr|exists: true}, fields: *process}
  - {logsource: {product: linux, category: process_creation}, format: sysmon-linux, when: {EventID: 1}}
  - {logsource: {product: linux, category: network_connection}, format: sysmon-linux, when: {EventID: 3}}
  - {logsource: [{product: linux, category: file_event}, {product: linux, category: file_write}], format: sysmon-linux, when: {EventID: 11}}
  - {logsource: {product: linux, category: process_creation}, format: linux-process}
  - {logsource: {product: linux, category: file_write}, format: linux-write}
  - {logsource: {product: linux}, format: auditd-event}
  - {logsource: {product: linux}, format: log, when: [_program|exists: true, _location|endswith: _history]}
  - {logsource: {product: linux, service: syslog}, format: log, when: {_program|exists: true}}
  - {logsource: {product: linux, service: auth}, format: log, when: [_program: [sshd*, sudo, su, login, pkexec, polkitd, passwd, user*, group*], _location|endswith: [/auth.log, /secure]]}
  - {logsource: {product: linux, service: sshd}, format: log, when: {_program: sshd*}}
  - {logsource: {product: linux, service: sudo}, format: log, when: {_program: sudo}, fields: {USER: dstuser}}
  - {logsource: {product: linux, service: cron}, format: log, when: {_program: [cron*, anacron]}}
  - {logsource: {product: linux, service: clamav}, format: log, when: [_program: [clam*, freshclam], _location|contains: /clamav/]}
  - {logsource: {product: linux, service: guacamole}, format: log, when: {_program: guac*}}
  - {logsource: {product: linux, service: vsftpd}, format: log, when: [_program: vsftpd, _location|contains: vsftpd]}

  # Web servers, proxies and firewalls
  - logsource: {category: webserver, product: '*', service: '*'}
    format: log
    when: {_type: web-log}
    fields: &web
      c-ip: [squid.client, srcip]
      cs-method: [squid.method, protocol, action]
      sc-status: [squid.status, id]
      dst_ip: squid.server
      c-uri: http.url
      cs-uri: http.url
      c-uri-query: http.query
      cs-uri-query: http.query
      c-uri-stem: http.path
      cs-uri-stem: http.path
      c-uri-extension: http.extension
      cs-host: http.host
      r-dns: http.host
      cs-username: [http.user, dstuser]
      cs-referer: http.referrer
      cs-referrer: http.referrer
      c-useragent: http.agent
      cs-user-agent: http.agent
      sc-bytes: http.bytes
  - {logsource: {category: proxy}, format: log, when: {http.host|exists: true}, fields: *web}
  - {logsource: {service: apache}, format: log, when: {_decoder: apache-errorlog}}
  - {logsource: {service: nginx}, format: log, when: {_decoder: nginx-errorlog}}
  - logsource: {category: firewall}
    format: log
    when: [_type: firewall, {action|exists: true, srcip|exists: true, dstip|exists: true}]
    fields: {src_ip: srcip, dst_ip: dstip, src_port: srcport, dst_port: dstport, action: [firewall.action, action]}
  - {logsource: {product: fortigate, service: event}, format: log, when: {cfgpath|exists: true}}

  # Clouds, as the modules of agents deliver them and as the services export them
  - logsource: {product: aws, service: cloudtrail}
    format: json
    when: [aws.source: cloudtrail, {eventSource|exists: true, eventName|exists: true, awsRegion|exists: true}, detail-type|endswith: via CloudTrail]
    root: [aws, detail]
    fields: {src_ip: sourceIPAddress}
  - logsource: {product: azure, service: activitylogs}
    format: json
    when:
      - Type: AzureActivity
      - OperationNameValue|exists: true
      - {operationName|exists: true, resourceId|startswith: /subscriptions/}
    fields:
      operationName: [OperationNameValue, operationName.value, operationName]
      OperationNameValue: [OperationNameValue, operationName.value, operationName]
      CategoryValue: [CategoryValue, category.value, category]
      properties.message: [properties.message, Properties_d.message]
  - logsource: {product: azure, service: auditlogs}
    format: json
    when: [Type: AuditLogs, category: AuditLogs, ms-graph.relationship: directoryAudits, {activityDisplayName|exists: true, loggedByService|exists: true}]
    root: [ms-graph, properties]
    fields:
      OperationName: &activity [activityDisplayName, OperationName]
      ActivityType: *activity
      properties.message: *activity
      Status: result
      properties.result: result
      properties.initiatedBy: initiatedBy
      properties.targetResources: targetResources
  - logsource: {product: azure, service: signinlogs}
    format: json
    when: [Type|endswith: SigninLogs, category|endswith: SignInLogs, ms-graph.relationship: signIns, {conditionalAccessStatus|exists: true, status.errorCode|exists: true}]
    root: [ms-graph, properties]
    fields:
      ResultType: [ResultType, status.errorCode]
      ResultDescription: [ResultDescription, status.failureReason]
      ClientApp: clientAppUsed
      Username: userPrincipalName
      callerIpAddress: [callerIpAddress, ipAddress]
      location: [location.countryOrRegion, location]
      properties.appId: appId
      properties.authenticationRequirement: authenticationRequirement
      properties.deviceDetail.deviceId: deviceDetail.deviceId
  - logsource: [{product: azure, service: riskdetection}, {product: azure, service: pim}]
    format: json
    when: [riskEventType|exists: true, ms-graph.riskEventType|exists: true, properties.riskEventType|exists: true]
    root: [ms-graph, properties]
  - logsource: [{product: gcp, service: gcp.audit}, {product: gcp, service: google_workspace.login}]
    format: json
    when: [gcp.protoPayload.methodName|exists: true, protoPayload.methodName|exists: true]
    root: gcp
    fields:
      gcp.audit.method_name: protoPayload.methodName
      data.protoPayload.methodName: protoPayload.methodName
      data.protoPayload.serviceName: protoPayload.serviceName
      data.protoPayload.authorizationInfo.permission: protoPayload.authorizationInfo.permission
      data.protoPayload.authorizationInfo.granted: protoPayload.authorizationInfo.granted
      data.protoPayload.logName: logName
      data.protoPayload.resource.type: resource.type
  - logsource: {product: m365, service: audit}
    format: json
    when: [integration: office365, {Workload|exists: true, Operation|exists: true, OrganizationId|exists: true}]
    root: office365
  - logsource: {product: github, service: audit}
    format: json
    when: [integration: github, {_document_id|exists: true, action|exists: true}]
    root: github
  - {logsource: {product: okta, service: okta}, format: json, when: [{eventType|exists: true, published|exists: true}, okta.eventType|exists: true], root: okta}
  - {logsource: {product: onelogin, service: onelogin.events}, format: json, when: {event_type_id|exists: true, account_id|exists: true}}
  - {logsource: {product: bitbucket, service: audit}, format: json, when: {auditType.action|exists: true}}
  - logsource: {product: kubernetes, category: '*', service: audit}
    format: json
    when: [apiVersion|startswith: audit.k8s.io/, {auditID|exists: true, verb|exists: true}]
    fields:
      apiGroup: objectRef.apiGroup
      hostPath: requestObject.spec.volumes.hostPath
      capabilities: requestObject.spec.containers.securityContext.capabilities

  # Sensors. Zeek's logs must be JSON.
  - {logsource: {product: opencanary, category: application}, format: json, when: {logtype|exists: true, node_id|exists: true}}
  - {logsource: {category: dns}, format: json, when: &dns [_path: dns, {id.orig_h|exists: true, _location|endswith: [/dns.log, _dns.log]}, {id.orig_h|exists: true, trans_id|exists: true}], fields: {record_type: qtype_name, answer: answers}}
  - {logsource: {product: zeek, service: dns}, format: json, when: *dns}
  - {logsource: {product: zeek, service: http}, format: json, when: [_path: http, {id.orig_h|exists: true, request_body_len|exists: true, uri|exists: true}, {id.orig_h|exists: true, _location|endswith: [/http.log, _http.log]}], fields: {c-uri: uri, c-useragent: user_agent}}
  - {logsource: {product: zeek, service: conn}, format: json, when: [_path: conn, {id.orig_h|exists: true, _location|endswith: [/conn.log, _conn.log]}]}
  - {logsource: {product: zeek, service: dce_rpc}, format: json, when: [_path: dce_rpc, {id.orig_h|exists: true, _location|endswith: [/dce_rpc.log, _dce_rpc.log]}]}
  - {logsource: {product: zeek, service: files}, format: json, when: [_path: files, {fuid|exists: true, _location|endswith: [/files.log, _files.log]}]}
  - {logsource: {product: zeek, service: kerberos}, format: json, when: [_path: kerberos, {id.orig_h|exists: true, _location|endswith: [/kerberos.log, _kerberos.log]}]}
  - {logsource: {product: zeek, service: rdp}, format: json, when: [_path: rdp, {id.orig_h|exists: true, _location|endswith: [/rdp.log, _rdp.log]}]}
  - {logsource: {product: zeek, service: smb_files}, format: json, when: [_path: smb_files, {id.orig_h|exists: true, _location|endswith: [/smb_files.log, _smb_files.log]}]}
  - {logsource: {product: zeek, service: smb_mapping}, format: json, when: [_path: smb_mapping, {id.orig_h|exists: true, _location|endswith: [/smb_mapping.log, _smb_mapping.log]}]}
  - {logsource: {product: zeek, service: ssh}, format: json, when: [_path: ssh, {id.orig_h|exists: true, _location|endswith: [/ssh.log, _ssh.log]}]}
  - {logsource: {product: zeek, service: ssl}, format: json, when: [_path: ssl, {id.orig_h|exists: true, _location|endswith: [/ssl.log, _ssl.log]}]}
  - {logsource: {product: zeek, service: x509}, format: json, when: [_path: x509, {certificate.serial|exists: true, _location|endswith: [/x509.log, _x509.log]}]}
