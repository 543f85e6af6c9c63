# SPDX-License-Identifier: GPL-2.0-or-later
# Sets up a registry with its storage, TLS, a login, roles and a shared configuration:
#
#   ansible-playbook -i inventory.yml [--check] regha.yml
#
# Clients need TCP ports 5000 and 5002 of the VIP. On a cluster without roles, open 5002 before the run.
#
# A second run changes nothing, and a run with other S3 keys or another password changes only those. The first
# host creates the cluster, so it must stay a member. Later changes of the nodes need `reghactl node`.
#
# A run with a newer package upgrades one node at a time, the Active node last, and stops unless the cluster can
# lose a node. That check is omitted with fewer than three hosts, or with `--skip-tags redundancy`, which suits a
# cluster that is unfinished or already degraded.
- name: Inspect the hosts
  hosts: regha
  gather_facts: false
  any_errors_fatal: true

  tasks:
    - name: Find out whether the host is a member
      ansible.builtin.stat:
        path: /etc/regha/shared
      register: membership

    - name: Find out whether the host is Active
      ansible.builtin.shell: reghactl wait 0s active
      register: active
      check_mode: false
      changed_when: false
      failed_when: false

    - name: Put the Active node last
      ansible.builtin.add_host:
        name: "{{ item }}"
        groups: regha_in_order
      loop: >-
        {{ ansible_play_hosts | map('extract', hostvars) | sort(attribute='active.rc', reverse=true)
           | map(attribute='inventory_hostname') | list }}
      changed_when: false

- name: Install or upgrade regha
  hosts: regha_in_order
  gather_facts: false
  serial: 1

  tasks:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ regha_package }}"
        dest: /var/cache/regha.deb
        mode: "0644"
      register: package_file
      when: regha_package is defined

    - name: Find out whether the package is new
      ansible.builtin.apt:
        deb: /var/cache/regha.deb
      register: new_package
      check_mode: true
      when: regha_package is defined and not (ansible_check_mode and package_file is changed)

    - &wait_redundant
      name: Wait until the cluster can lose a node
      ansible.builtin.command: reghactl wait 10m redundant # the longest wait that 0.2.0 accepts
      register: wait
      until: wait.rc | default(0) != 5 # a timeout; a large store needs longer to check its copies
      retries: 5
      changed_when: false
      when: new_package is changed and membership.stat.exists and groups.regha | length > 2
      tags: redundancy

    - name: Install the package
      ansible.builtin.apt:
        deb: /var/cache/regha.deb
      when: new_package is changed

    - *wait_redundant

- name: Set up regha
  hosts: regha
  gather_facts: false
  any_errors_fatal: true
  vars:
    first_node: "{{ groups.regha[0] }}"
    nodes: >-
      {{ groups.regha | zip(groups.regha | map('extract', hostvars, 'ansible_host')) | map('join', '=') | join(',') }}
    dry_run: "{{ ['--dry-run'] if ansible_check_mode else [] }}"

  tasks:
    - name: Copy Garage's package
      ansible.builtin.copy:
        src: "{{ regha_garage_package }}"
        dest: /var/cache/garage.deb
        mode: "0644"
      register: garage_file
      when: regha_garage_package is defined

    # A running server keeps its version until you restart it; see regha-operate(7).
    - name: Install Garage
      ansible.builtin.apt:
        deb: /var/cache/garage.deb
      when: regha_garage_package is defined and not (ansible_check_mode and garage_file is changed)

    - name: Look for reghactl
      ansible.builtin.shell: command -v reghactl
      register: reghactl
      check_mode: false
      changed_when: reghactl.rc != 0
      failed_when: reghactl.rc != 0 and not ansible_check_mode

    - name: End the check on a host that lacks a package
      ansible.builtin.meta: end_host
      when: reghactl.rc != 0 or (ansible_check_mode and garage_file is changed)

    # Secrets go through standard input, because every user can read a command line.
    - name: Set up the cluster on the first node
      ansible.builtin.command:
        argv: "{{ ['reghactl', '-j', 'setup', '--yes', '--open-firewall', '--recommended'] + options + store + naming + dry_run }}"
        stdin: "{{ regha_secret_key | default(omit) }}"
      vars:
        store: >-
          {{ ['--create-store=' + regha_store_directory] if regha_store_directory is defined
             else ['--access-key=' + regha_access_key, '--secret-file=-'] }}
        naming: "{{ ['--public-name=' + regha_public_name] if regha_public_name is defined else [] }}"
        options:
          - --shared-config # prints a join token for the other hosts in every run
          - --nodes={{ nodes }}
          - --address={{ regha_address }}
          - --login={{ regha_user }}
      register: cluster
      check_mode: false
      changed_when: cluster.rc == 0 and (cluster.stdout | from_json).changed
      failed_when: false
      no_log: true
      when: inventory_hostname == first_node

    - name: Join the other nodes
      ansible.builtin.command:
        argv: [reghactl, -j, setup, --yes, --open-firewall, "--join=-"]
        stdin: "{{ (hostvars[first_node].cluster.stdout | from_json).token }}"
      register: join
      failed_when: false
      no_log: true
      when:
        - inventory_hostname != first_node and not ansible_check_mode
        - hostvars[first_node].cluster.rc == 0
        # Setup may have started an unfinished cluster over, and then its members must join again.
        - not membership.stat.exists or (hostvars[first_node].cluster.stdout | from_json).draft | default(false)

    # no_log also hides the error, and standard error contains no secret.
    - name: Report a failed setup
      ansible.builtin.fail:
        msg: "{{ result.stderr }}"
      vars:
        result: "{{ cluster if inventory_hostname == first_node else join }}"
      when: result.rc | default(0) != 0

    - name: Open the firewall of the other members
      ansible.builtin.command:
        argv: "{{ ['reghactl', '-j', 'setup', '--yes', '--open-firewall'] + dry_run }}"
      register: firewall
      check_mode: false
      changed_when: firewall.rc == 0 and (firewall.stdout | from_json).changed
      when: inventory_hostname != first_node and membership.stat.exists

    - name: Report a host that would join
      ansible.builtin.debug:
        msg: This host would become a member.
      changed_when: true
      when: ansible_check_mode and not membership.stat.exists

    - name: Set the password
      ansible.builtin.command:
        argv: "{{ ['reghactl', '-j', 'user', 'add', regha_user, '--password-stdin'] + dry_run }}"
        stdin: "{{ regha_password }}"
      register: user
      check_mode: false
      changed_when: user.rc == 0 and (user.stdout | from_json).changed
      no_log: true
      when: inventory_hostname == first_node and (membership.stat.exists or not ansible_check_mode)
