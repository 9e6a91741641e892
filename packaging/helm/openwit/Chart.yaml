apiVersion: v2
name: openwit
description: A durable ingestion pipeline for logs, traces and metrics, as one node or as a cluster
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.27.0-0"
