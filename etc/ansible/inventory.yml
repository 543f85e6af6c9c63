# SPDX-License-Identifier: GPL-2.0-or-later
# An example inventory for regha.yml. The hosts already run MinIO.
regha:
  hosts:
    n1: {ansible_host: 10.0.0.11}
    n2: {ansible_host: 10.0.0.12}
    n3: {ansible_host: 10.0.0.13}
  vars:
    ansible_become: true
    regha_package: regha.deb # the package file on the controller; omit it if regha is installed
    regha_address: 10.0.0.100
    regha_access_key: registry
    regha_user: admin
    # Keep these two in ansible-vault.
    regha_secret_key: "{{ vault_regha_secret_key }}"
    regha_password: "{{ vault_regha_password }}"
