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
{ cat "$work/pem"; openssl pkcs8 -topk8 -scrypt -in "$work/key" -passout pass:hush-key; } >scrypt.pem
{ cat "$work/pem"; openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in "$work/key" -passout pass:hush-key; } >legacy.pem
{ cat "$work/pem"; openssl pkcs8 -topk8 -v2 des3 -v2prf hmacWithSHA512 -in "$work/key" -passout pass:hush-key; } >des3.pem

# These stores differ in the order and the kinds of their entries. Go cannot parse the curve of the CA "odd".
issue -subj /CN=clients -keyout "$work/clients.key" -out "$work/clients.pem"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:brainpoolP256r1 -noenc -days 36500 -subj /CN=odd \
  -keyout "$work/odd.key" -out "$work/odd.pem"
pack() { openssl pkcs12 -export -name node -in "$work/pem" -inkey "$work/key" -passout pass:hush-store "$@"; }
add() { keytool -importcert -noprompt -alias "$1" -file "$work/$1.pem" -storepass hush-store -keystore "${@:2}"; }
both() { add clients "$@"; copy -deststorepass hush-store -destkeystore "$@"; }
both ca-first.p12
pack -out no-chain.p12
add ca no-chain.p12
cp openssl.p12 two-keys.p12
keytool -genkeypair -keyalg EC -alias second -dname CN=second -validity 36500 -keystore two-keys.p12 -storepass hush-store
keytool -genseckey -keyalg AES -keysize 128 -alias secret -keystore two-keys.p12 -storepass hush-store
add odd odd-ca.p12
both odd-ca.p12
add odd odd-ca.jks -storetype JKS
both odd-ca.jks
openssl pkcs12 -export -nokeys -in "$work/ca.pem" -passout pass:hush-store -out unmarked.p12

# These differ in their protection.
option=-J-Dkeystore.pkcs12
both no-mac.p12 $option.macAlgorithm=NONE
add ca passwordless.p12 $option.macAlgorithm=NONE $option.certProtectionAlgorithm=NONE
both legacy.p12 $option.legacy
both sha384.p12 $option.macAlgorithm=HmacPBESHA384 $option.{key,cert}ProtectionAlgorithm=PBEWithHmacSHA384AndAES_128
pack -legacy -certpbe PBE-SHA1-RC2-128 -nomaciter -passout pass:hush-störe -out rc2-128.p12
pack -keypbe NONE -certpbe NONE -out plain-key.p12
pack -nomac -certpbe NONE -out key-password.p12
pack -certpbe NONE -out plain-certificates.p12

# These ask for one iteration too many, in one place each.
pack -iter 5000001 -keypbe NONE -certpbe NONE -out slow-mac.p12
pack -iter 5000001 -nomac -keypbe NONE -certpbe AES-256-CBC -out slow-certificates.p12
pack -iter 5000001 -nomac -keypbe PBE-SHA1-3DES -certpbe NONE -out slow-key.p12
openssl pkcs8 -topk8 -iter 5000001 -in "$work/key" -passout pass:hush-store -out slow-key.pem
