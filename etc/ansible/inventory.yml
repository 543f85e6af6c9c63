# SPDX-License-Identifier: GPL-2.0-or-later
# An example inventory for regha.yml.
regha:
  hosts:
    n1: {ansible_host: 10.0.0.11}
    n2: {ansible_host: 10.0.0.12}
    n3: {ansible_host: 10.0.0.13}
  vars:
    ansible_become: true
    regha_package: regha.deb # the .deb or .rpm file on the controller; omit it if regha is installed
    # Only the native package needs these two, and a mirror. Without Distribution 3, the hosts get docker-registry.
    # regha_garage_package: garage.deb
    # regha_distribution_package: regha-distribution.deb
    regha_address: 10.0.0.100
    # regha_public_name: registry.example.org # crane and syft need a name
    # Setup creates the storage here. For existing S3 storage, set regha_access_key and regha_secret_key instead.
    regha_store_directory: /var/lib/garage
    regha_user: admin
    # Keep secrets in ansible-vault.
    regha_password: "{{ vault_regha_password }}"
