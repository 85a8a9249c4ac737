apiVersion: v2
name: conclave
description: Service discovery, keys and locks, with Consul's API
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.26.0-0"
