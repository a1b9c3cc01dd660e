package eventmix

// Templates for programs that log one JSON object per line.
const (
	suricataStart = `{"timestamp":"{{utctime}}","flow_id":1{{9999999}}{{9999999}},"in_iface":"eth0","src_ip":"{{outside}}","src_port":{{port}},` +
		`"dest_ip":"{{inside}}","dest_port":80,"proto":"TCP",`
	suricataCounts = `"flow":{"pkts_toserver":{{40}},"pkts_toclient":{{40}},"bytes_toserver":{{9000}},"bytes_toclient":{{90000}},"start":"{{utctime}}"}`
	suricataAlert  = `"event_type":"alert","alert":{"action":"allowed","gid":1,"signature_id":100{{9999}},"rev":2,"signature":"Request of a web scanner",` +
		`"category":"Attempted Information Leak","severity":2,"metadata":{"attack_target":["Web_Server"],"signature_severity":["Minor"]}},` +
		`"app_proto":"http",` + suricataCounts + `}`
	suricataHTTP = `"event_type":"http","tx_id":0,"http":{"hostname":"www.example.com","url":"{{page}}{{9999}}","http_user_agent":"curl/8.5.0",` +
		`"http_content_type":"text/html","http_method":"GET","protocol":"HTTP/1.1","status":{{status}},"length":{{90000}}}}`
	suricataFlow = `"event_type":"flow","app_proto":"http",` + suricataCounts + `,"tcp":{"tcp_flags":"1b","syn":true,"fin":true,"ack":true,"state":"closed"}}`

	cloudTrailStart = `{"integration":"aws","aws":{"log_info":{"log_file":"AWSLogs/123456789012/CloudTrail/eu-west-1/{{hex16}}.json.gz","s3bucket":"audit"},` +
		`"eventVersion":"1.08","userIdentity":{"type":"IAMUser","principalId":"{{hex20}}","arn":"arn:aws:iam::123456789012:user/{{user}}",` +
		`"accountId":"123456789012","userName":"{{user}}"},"eventTime":"{{utctime}}","awsRegion":"eu-west-1","sourceIPAddress":"{{outside}}",` +
		`"userAgent":"aws-cli/2.15.0 Python/3.11.6 Linux/6.1.0","requestID":"{{hex32}}","eventID":"{{hex32}}","eventType":"AwsApiCall",` +
		`"recipientAccountId":"123456789012","source":"cloudtrail","eventSource":"ec2.amazonaws.com",`
	cloudTrailWrite = `"eventName":"StopInstances","readOnly":false,"requestParameters":{"instancesSet":{"items":[{"instanceId":"i-{{hex17}}"}]},"force":false}}}`
	cloudTrailRead  = `"eventName":"DescribeVolumes","readOnly":true,"requestParameters":{"maxResults":1000},"responseElements":null}}`

	containerStarted = `{"integration":"docker","docker":{"status":"start","id":"{{hex64}}","from":"nginx:1.27","Type":"container","Action":"start",` +
		`"Actor":{"ID":"{{hex64}}","Attributes":{"image":"nginx:1.27","name":"site{{100}}"}},"scope":"local","time":{{epoch}},"timeNano":{{epoch}}123456789}}`

	idsRecord = `{"timestamp":"{{utctime}}","flow_id":1{{9999999}}{{9999999}},"in_iface":"eth0","event_type":"{{idstype}}","src_ip":"{{outside}}",` +
		`"src_port":{{port}},"dest_ip":"{{inside}}","dest_port":443,"proto":"TCP","alert":{"action":"allowed","gid":1,"signature_id":2000{{999}},"rev":3,` +
		`"signature":"Site policy {{99}}","category":"Misc","severity":2},"flow":{"pkts_toserver":4,"pkts_toclient":3,"bytes_toserver":412,"bytes_toclient":1500}}`

	requestDone = `{"time":"{{utctime}}","level":"info","service":"shop","msg":"request done",` +
		`"http":{"method":"GET","path":"/api/items/{{9999}}","status":200,"ms":{{900}}},"client":"{{outside}}","trace":"{{hex32}}"}`
	requestServed = `{"time":"{{utctime}}","level":"info","service":"shop{{20}}","message":"served \"{{page}}{{9999}}\"","trace_id":"{{hex32}}",` +
		`"client":{"ip":"{{outside}}","user":"{{user}}"},"response":{"code":{{status}},"bytes":{{90000}},"seconds":0.{{999}}},"tags":["production","eu"]}`
)
