apiVersion: v2
name: testudo
description: A Testudo cluster that elects its master, with workers that scale
type: application
version: 0.6.0
appVersion: "0.6"
kubeVersion: ">=1.30.0-0" # for the preStop action sleep: the image has no shell
