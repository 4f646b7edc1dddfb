# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Test scripts source this file, because these variables lead to the developer's own cluster.
unset "${!PADDOCK_SERVER@}" "${!PADDOCK_TLS@}" "${!PADDOCK_SASL@}" \
	PADDOCK_{CLIENT_CONFIGURATION,AUTH_FILE,KERBEROS,KEYTAB,PRINCIPAL,JAAS}
