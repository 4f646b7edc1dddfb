#!/bin/bash
# Writes the stores of this directory with keytool and openssl (last with JDK 17 and OpenSSL 3.0).
# The argument is Bouncy Castle's bcprov.jar. The keys are for tests only.
set -euo pipefail
export LC_ALL=C.UTF-8
bcprov=$(realpath "$1")
cd "$(dirname "$0")"
rm -f ./*.{pem,p12,jks,bcfks,jceks}
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT
pass=store-password

kt() { keytool -J-XX:TieredStopAtLevel=1 -noprompt -storepass "$pass" "$@"; }
trust() { kt -importcert -alias ca -file ca.pem -keystore "$@"; }
convert() { kt -importkeystore -srckeystore openssl.p12 -srcstorepass store-password -destkeystore "$@"; }
generate() { kt -genkeypair -dname cn=localhost -startdate 2020/01/01 -validity 36500 -keypass "$pass" "$@"; }
export12() { openssl pkcs12 -export -in pkcs8.pem -certfile ca.pem -name key -passout "pass:$pass" "$@"; }
encrypt() { openssl pkcs8 -topk8 -in "$tmp/rsa.key" -passout "pass:$pass" "$@" | cat - "$tmp/rsa.crt"; }
issue() {
	openssl req -new -key "$tmp/$1.key" -subj /CN=localhost |
		kt -gencert -alias ca -keystore "$tmp/ca.p12" -startdate 2020/01/01 -validity 36000 -rfc -outfile "$tmp/$1.crt"
	cat "$tmp/$1.key" "$tmp/$1.crt"
}

generate -alias ca -keyalg EC -dname cn=CA -ext bc:c -keystore "$tmp/ca.p12"
kt -exportcert -alias ca -keystore "$tmp/ca.p12" | openssl x509 -inform DER -out ca.pem
openssl genrsa -out "$tmp/rsa.key" 2048
openssl ecparam -genkey -name prime256v1 -out "$tmp/ec.key"
openssl genpkey -algorithm ed25519 -out "$tmp/ed.key"
issue rsa >pkcs8.pem
issue ec >sec1.pem
issue ed >ed25519.pem
openssl rsa -in pkcs8.pem -traditional | cat ca.pem "$tmp/rsa.crt" - >pkcs1.pem
openssl rsa -in pkcs8.pem -traditional -aes128 -passout "pass:$pass" | cat - "$tmp/rsa.crt" >traditional.pem
encrypt >aes.pem
encrypt -v1 PBE-SHA1-3DES >3des.pem
encrypt -v1 PBE-MD5-DES -provider legacy -provider default >des.pem
encrypt -v1 PBE-SHA1-RC4-128 -provider legacy -provider default >rc4.pem
export12 -out openssl.p12
export12 -legacy -out legacy.p12
pass='' export12 -out empty-password.p12

convert both.p12 && trust both.p12
convert both.jks -deststoretype JKS && trust both.jks
pass=pässword convert latin1.jks -deststoretype JKS -srcalias key -destkeypass pässword
convert key-password.jks -deststoretype JKS -srcalias key -destkeypass another-password
convert keytool.bcfks -deststoretype BCFKS -providerpath "$bcprov" -providerclass org.bouncycastle.jce.provider.BouncyCastleProvider
cp openssl.p12 two-keys.p12 && generate -alias old -keyalg EC -validity 1 -keystore two-keys.p12
cp two-keys.p12 two-keys-trust.p12 && trust two-keys-trust.p12
kt -importkeystore -srckeystore two-keys-trust.p12 -srcstorepass "$pass" -destkeystore two-keys-trust.jks -deststoretype JKS
trust trust.p12
trust trust.jks -storetype JKS
trust trust.jceks -storetype JCEKS
trust unprotected.p12 -J-Dkeystore.pkcs12.certProtectionAlgorithm=NONE -J-Dkeystore.pkcs12.macAlgorithm=NONE

# As in Apache's guide: a self-signed certificate with only a common name, in PKCS#12 files named *.jks.
generate -alias localhost -keyalg RSA -keystore guide.jks
kt -exportcert -alias localhost -keystore guide.jks -file "$tmp/guide.cer"
kt -importcert -alias localhost -file "$tmp/guide.cer" -keystore guide-trust.jks

# Files for both uses: a trusted entry before the key, the key's issuer only as a trusted entry, and a stray certificate.
cp guide-trust.jks trust-first.p12 && convert trust-first.p12
openssl pkcs12 -export -in pkcs8.pem -name key -passout "pass:$pass" -out short-chain.p12 && trust short-chain.p12
export12 -certfile sec1.pem -out stray.p12

# Exports whose certificates have no marks, and a file whose last trusted entry is the key's issuer.
export12 -certfile sec1.pem -LMK -out windows.p12
export12 -in ed25519.pem -certfile sec1.pem -out ed25519.p12
openssl pkcs12 -export -in pkcs8.pem -name key -passout "pass:$pass" -out issuer-last.p12
openssl x509 -in sec1.pem | tee "$tmp/other.crt" | cat - ca.pem >issuer-last.pem
kt -importcert -alias other -file "$tmp/other.crt" -keystore issuer-last.p12 && trust issuer-last.p12

# Rarer ciphers.
openssl pkcs8 -topk8 -in sec1.pem -scrypt -scrypt_N 16 -passout "pass:$pass" | cat - "$tmp/other.crt" >scrypt.pem
export12 -in sec1.pem -legacy -certpbe PBE-SHA1-RC2-128 -out rc2-128.p12
export12 -in sec1.pem -certpbe aes-128-cbc -keypbe des-ede3-cbc -macalg sha512 -out sha512.p12
export12 -in sec1.pem -certpbe NONE -keypbe NONE -nomaciter -out plain.p12
export12 -in sec1.pem -certpbe aes-128-cbc -iter 1 -nomac -out no-mac.p12
export12 -in sec1.pem -macalg md5 -out md5.p12

# What Go cannot use.
self() { openssl req -x509 -days 36500 -nodes -keyout - "$@"; }
sign() { openssl req -new -key sec1.pem -subj /CN=app | openssl x509 -req -days 36000 -set_serial 1 "$@"; }
self -subj /CN=odd -newkey ec -pkeyopt ec_paramgen_curve:brainpoolP256r1 >brainpool.pem
self -subj /CN=pss -newkey rsa-pss >pss.pem
self -subj /CN=rsa -newkey rsa >rsa-root.pem
sign -CA brainpool.pem >by-brainpool.pem
sign -CA pss.pem >by-pss.pem
sign -CA rsa-root.pem -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:max >long-salt.pem
sign -CA rsa-root.pem -sha1 >sha1.pem
openssl x509 -in brainpool.pem -out "$tmp/odd.crt"
openssl pkcs12 -export -in brainpool.pem -name odd-key -passout "pass:$pass" -out odd.p12
kt -importkeystore -srckeystore both.p12 -srcstorepass "$pass" -destkeystore odd.p12
kt -importcert -alias odd-root -file "$tmp/odd.crt" -keystore odd.p12
kt -importkeystore -srckeystore odd.p12 -srcstorepass "$pass" -destkeystore odd.jks -deststoretype JKS
