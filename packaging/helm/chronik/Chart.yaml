apiVersion: v2
name: chronik
description: A cluster of Chronik, a Kafka-compatible message broker
type: application
version: 0.6.0-dev       # make dist writes the version of the program here
appVersion: "0.6.0-dev"
# Pods that are numbered from 1 and know their number.
kubeVersion: ">=1.28.0-0"
home: https://github.com/chronik-go/chronik
sources: [https://github.com/chronik-go/chronik]
keywords: [kafka, broker, messaging, streaming]
