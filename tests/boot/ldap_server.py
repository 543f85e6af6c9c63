# SPDX-License-Identifier: GPL-2.0-or-later
"""OpenLDAP on a booted machine, with TLS, `memberOf`, and the groups of the recipe in regha-security(7)."""

from boot.nspawn_machine import Machine
from boot.run import say
from processes import run

NAME, ADDRESS, SUFFIX = "ldap.example.org", "10.0.0.201", "dc=example,dc=org"
PACKAGES = ("slapd", "ldap-utils")
AS_ADMIN = ("-Q", "-Y", "EXTERNAL", "-H", "ldapi://")
CONFIG = f"""
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
pidfile /run/slapd/slapd.pid
moduleload back_mdb
moduleload memberof
TLSCertificateFile /srv/tls.crt
TLSCertificateKeyFile /srv/tls.key
database mdb
directory /srv
suffix {SUFFIX}
rootdn gidNumber=0+uidNumber=0,cn=peercred,cn=external,cn=auth
overlay memberof
access to attrs=userPassword by anonymous auth
access to * by users read
"""
MAKE_CERTIFICATE = f"""
request='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes'
$request -subj /CN=directory -keyout ca.key -out ca.crt
$request -subj /CN={NAME} -addext subjectAltName=DNS:{NAME} -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt
"""


def user_dn(name):
    return f"uid={name},ou=people,{SUFFIX}"


class LdapServer(Machine):
    def __init__(self, root, lan):
        super().__init__(say, root, lan, ADDRESS)

    def create(self, passwords, groups):
        """`passwords` has each user's password, and `groups` each group's members."""
        self.open()
        self.write("/srv/slapd.conf", CONFIG)
        self.write("/etc/default/slapd", 'SLAPD_CONF=/srv/slapd.conf\nSLAPD_SERVICES="ldaps:// ldapi://"\n')
        run("sh", "-ec", MAKE_CERTIFICATE, cwd=self.root / "srv")
        self.ca = (self.root / "srv/ca.crt").read_text()
        self.boot()
        self._add(SUFFIX, "objectClass: domain")
        for unit in ("people", "groups"):
            self._add(f"ou={unit},{SUFFIX}", "objectClass: organizationalUnit")
        for name, password in passwords.items():
            classes = ("objectClass: account", "objectClass: simpleSecurityObject")
            self._add(user_dn(name), *classes, f"userPassword: {password}")
        for group, names in groups.items():
            members = (f"member: {user_dn(name)}" for name in names)
            self._add(f"cn={group},ou=groups,{SUFFIX}", "objectClass: groupOfNames", *members)

    def _add(self, dn, *lines):
        self.run("ldapadd", *AS_ADMIN, text_in="\n".join((f"dn: {dn}", *lines, "")))

    def remove_user(self, name):
        self.run("ldapdelete", *AS_ADMIN, user_dn(name))
