#!/usr/bin/env bash
# Writes the stores of this directory as the guides for Kafka do. It needs keytool, openssl and a UTF-8 locale.
set -euo pipefail
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
rm -f ./*.jks ./*.p12
issue() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 36500 "$@"; }
issue -subj /CN=ca -keyout "$work/ca.key" -out "$work/ca.pem"
issue -subj /CN=node -keyout "$work/key" -out "$work/pem" -CA "$work/ca.pem" -CAkey "$work/ca.key" \
  -addext basicConstraints=CA:FALSE
openssl pkcs12 -export -name node -in "$work/pem" -inkey "$work/key" -certfile "$work/ca.pem" -passout pass:hush-store \
  -out openssl.p12
copy() { keytool -importkeystore -srckeystore openssl.p12 -srcstorepass hush-store -alias node "$@"; }
copy -destkeystore keys.jks -deststoretype JKS -deststorepass hush-störe -destkeypass hush-këy
copy -destkeystore keys.p12 -deststoretype PKCS12 -deststorepass hush-store
trust() { keytool -importcert -noprompt -alias CARoot -file "$work/ca.pem" "$@"; }
trust -keystore keys.p12 -storepass hush-store
trust -keystore trust.jks -storetype JKS -storepass hush-store
trust -keystore trust.p12 -storetype PKCS12 -storepass hush-store
{ cat "$work/pem"; openssl pkcs8 -topk8 -in "$work/key" -passout pass:hush-key; } >encrypted.pem
