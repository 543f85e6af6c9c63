# SPDX-License-Identifier: GPL-2.0-or-later
# Logins from OpenLDAP; see EXTERNAL TOKEN SERVER in regha-security(7). Replace the LDAP server's name and the DNs.
# The file names are those of the credentials of docker_auth.service.
server: {addr: ":5001", certificate: tls.crt, key: tls.key}
token:
  issuer: auth.example.org
  expiration: 60
  certificate: ldap_token.crt
  key: ldap_token.key
  disable_legacy_key_id: true
ldap_auth:
  addr: ldap.example.org:636
  tls: always
  ca_certificate: ldap_ca.crt
  initial_bind_as_user: true
  bind_dn: uid=${account},ou=people,dc=example,dc=org
  base: ou=people,dc=example,dc=org
  filter: (uid=${account})
  labels: {group: {attribute: memberOf}}
acl:
  - {match: {labels: {group: "cn=registry-push,ou=groups,dc=example,dc=org"}}, actions: [pull, push]}
  - {match: {labels: {group: "cn=registry-pull,ou=groups,dc=example,dc=org"}}, actions: [pull]}
  - {match: {account: regha-probe, name: regha/any}, actions: [pull]}
