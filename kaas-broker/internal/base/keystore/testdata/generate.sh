#!/usr/bin/env bash
# Writes the test stores in this folder with keytool and openssl 3. The keys protect nothing.
set -euo pipefail
source "$(dirname "$0")/../../../../../scripts/require-bash.sh" 4.4
cd "$(dirname "$0")"
rm -f ./*.jks ./*.p12 ./*.pem ./*.jceks
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
keytool() { command keytool -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC "$@" -noprompt 2>"$work/log" || { cat "$work/log" >&2 && false; }; }
curve=(-newkey ec -pkeyopt ec_paramgen_curve:P-256)
new=(req -x509 -days 36500 -noenc)
leaf=(-CA "$work/issuer.pem" -CAkey "$work/issuer.key" -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:localhost,IP:127.0.0.1')

# ca signs issuer, which signs broker and renewed. other signs nothing.
openssl "${new[@]}" "${curve[@]}" -subj /CN=ca -keyout "$work/ca.key" -out ca.pem
openssl "${new[@]}" "${curve[@]}" -subj /CN=other -keyout "$work/other.key" -out other.pem
openssl "${new[@]}" "${curve[@]}" -subj /CN=issuer -keyout "$work/issuer.key" -out "$work/issuer.pem" -CA ca.pem -CAkey "$work/ca.key"
openssl "${new[@]}" -newkey rsa:2048 -subj /CN=broker -keyout "$work/broker.key" -out "$work/broker.pem" "${leaf[@]}"
openssl "${new[@]}" "${curve[@]}" -subj /CN=renewed -keyout "$work/renewed.key" -out "$work/renewed.pem" "${leaf[@]}"
cat "$work/broker.pem" "$work/issuer.pem" ca.pem >chain.pem
cat "$work/renewed.pem" "$work/issuer.pem" ca.pem >"$work/renewed-chain.pem"

export=(pkcs12 -export -name broker -in chain.pem -inkey "$work/broker.key")
openssl "${export[@]}" -passout pass:storepass -out openssl.p12
openssl "${export[@]}" -passout pass:storepass -legacy -out openssl-legacy.p12
openssl "${export[@]}" -passout pass: -out openssl-empty.p12
openssl pkcs12 -export -name renewed -in "$work/renewed-chain.pem" -inkey "$work/renewed.key" -passout pass:storepass -out renewed.p12
openssl pkcs12 -export -nokeys -in ca.pem -passout pass:trustpass -out unmarked.p12

copy=(-importkeystore -srckeystore openssl.p12 -srcstorepass storepass)
keytool "${copy[@]}" -destkeystore keytool.p12 -deststorepass storepass
keytool "${copy[@]}" -destkeystore keytool.jks -deststorepass storepass -deststoretype JKS -srcalias broker -destkeypass keypass
keytool "${copy[@]}" -destkeystore keytool.jceks -deststorepass storepass -deststoretype JCEKS
for type in p12 jks; do
  keytool -importcert -keystore "keytool.$type" -storepass storepass -alias a-other -file other.pem
  cp "keytool.$type" "two-keys.$type"
  keytool -importkeystore -srckeystore renewed.p12 -srcstorepass storepass -destkeystore "two-keys.$type" -deststorepass storepass
  # As Kafka's documentation builds it: the root is a trusted entry and part of the chain.
  cp "keytool.$type" "with-root.$type"
  keytool -importcert -keystore "with-root.$type" -storepass storepass -alias caroot -file ca.pem
done
keytool -importcert -keystore trust.p12 -storepass trustpass -alias caroot -file ca.pem
keytool -importcert -keystore trust.jks -storepass trustpass -alias caroot -file ca.pem -storetype JKS

encrypt=(-in "$work/broker.key" -passout pass:keypass)
openssl pkcs8 -topk8 "${encrypt[@]}" -out key-aes.pem
openssl pkcs8 -topk8 "${encrypt[@]}" -v2 des3 -out key-des3.pem
openssl pkcs8 -topk8 "${encrypt[@]}" -v1 PBE-SHA1-3DES -out key-pbe.pem
openssl pkcs8 -topk8 "${encrypt[@]}" -scrypt -out key-scrypt.pem
openssl pkcs8 -topk8 "${encrypt[@]}" -iter 5000001 -out key-slow.pem
openssl rsa -traditional -aes256 "${encrypt[@]}" -out key-legacy.pem
