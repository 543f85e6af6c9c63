# SPDX-License-Identifier: GPL-2.0-or-later
# Sets up a registry with its storage, TLS, a login, roles and a shared configuration:
#
#   ansible-playbook -i inventory.yml [--check] regha.yml
#
# With the self-contained package, the hosts need Python, systemd, D-Bus and polkit, but no mirror.
#
# Clients need TCP ports 5000 and 5002 of the VIP. On a cluster without roles, open 5002 before the run.
#
# A second run changes nothing, and a run with other S3 keys or another password changes only those. The first
# host creates the cluster, so it must stay a member. Later changes of the nodes need `reghactl node`.
#
# A run with a newer package upgrades one node at a time, the Active node last, and stops unless the cluster can
# lose a node. That check is omitted with fewer than three hosts, or with `--skip-tags redundancy`, which suits a
# cluster that is unfinished or already degraded. The playbook does not move the VIP away, so the upgrade of a busy
# Active node can cause a failover. Finally `reghactl node restart` starts the new registry and Garage on each node,
# unless you skip that tag.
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
  vars:
    package_path: "/var/cache/regha.{{ 'rpm' if regha_package.endswith('.rpm') else 'deb' }}"

  tasks:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ regha_package }}"
        dest: "{{ package_path }}"
        mode: "0644"
      register: package_file
      when: regha_package is defined

    # Prints the tool that installs the file, or nothing if the file is installed. Ansible's modules for packages
    # need Python libraries that a host without a mirror may lack.
    - name: Find out whether the package is new
      ansible.builtin.shell: |
        set -e
        file={{ package_path }}
        if [ "${file##*.}" = rpm ]; then
            new=$(rpm -qp "$file")
            [ "$(rpm -q regha)" = "$new" ] || echo rpm
            exit
        fi
        new=$(dpkg-deb --field "$file" Version) new_tool=apt old= old_tool=apt
        if dpkg-deb --contents "$file" 2>/dev/null | grep -q /usr/lib/regha/runtime/; then new_tool=dpkg; fi
        if [ -d /usr/lib/regha/runtime ]; then old_tool=dpkg; fi
        if [ "$(dpkg-query --show --showformat='${db:Status-Status}' regha)" = installed ]; then
            old=$(dpkg-query --show --showformat='${Version}' regha)
        fi
        if dpkg --compare-versions "$old" gt "$new"; then
            echo "the later version $old is already installed" >&2
            exit 1
        fi
        [ "$old $old_tool" = "$new $new_tool" ] || echo "$new_tool"
      register: new_package
      check_mode: false
      changed_when: new_package.stdout != ""
      when: regha_package is defined and not (ansible_check_mode and package_file is changed)

    - &wait_redundant
      name: Wait until the cluster can lose a node
      ansible.builtin.command: reghactl wait 10m redundant
      register: wait
      until: wait.rc | default(0) != 5 # a timeout; a large store needs longer to check its copies
      retries: 5
      changed_when: false
      when: new_package is changed and membership.stat.exists and groups.regha | length > 2
      tags: redundancy

    - name: Install the native package
      ansible.builtin.apt:
        deb: "{{ package_path }}"
      when: new_package is changed and new_package.stdout == "apt"

    # apt and dnf run only after a failure, to fetch a missing dependency.
    - name: Install the self-contained package with dpkg
      ansible.builtin.shell: |
        export DEBIAN_FRONTEND=noninteractive
        dpkg --force-confold --install {{ package_path }} ||
            apt-get -qy --fix-broken --no-remove -o DPkg::Lock::Timeout=300 install {{ package_path }}
      when: new_package is changed and new_package.stdout == "dpkg"

    # If rpm does not manage the system, its database lacks the dependencies. Setup checks them.
    - name: Install the package with rpm
      ansible.builtin.shell: |
        if ! rpm --quiet -q rpm; then exec rpm --nodeps --upgrade {{ package_path }}; fi
        rpm --nodeps --test --upgrade {{ package_path }} || exit # dnf would accept an older version
        rpm --upgrade {{ package_path }} || dnf -qy install {{ package_path }}
      when: new_package is changed and new_package.stdout == "rpm"

    - *wait_redundant

- name: Set up regha
  hosts: regha
  gather_facts: false
  any_errors_fatal: true
  vars:
    first_node: "{{ groups.regha[0] }}"
    nodes: >-
      {{ groups.regha | zip(groups.regha | map('extract', hostvars, 'ansible_host')) | map('join', '=') | join(',') }}
    setup_result: "{{ cluster if inventory_hostname == first_node else join }}"
    dry_run: "{{ ['--dry-run'] if ansible_check_mode else [] }}"

  tasks:
    - name: Copy Garage's package
      ansible.builtin.copy:
        src: "{{ regha_garage_package }}"
        dest: /var/cache/garage.deb
        mode: "0644"
      register: garage_file
      when: regha_garage_package is defined

    - name: Install Garage
      ansible.builtin.apt:
        deb: /var/cache/garage.deb
      register: garage_package
      when: regha_garage_package is defined and not (ansible_check_mode and garage_file is changed)

    - name: Copy Distribution's package
      ansible.builtin.copy:
        src: "{{ regha_distribution_package }}"
        dest: /var/cache/regha-distribution.deb
        mode: "0644"
      register: distribution_file
      when: regha_distribution_package is defined

    # An existing cluster keeps its major version until you run `reghactl registry upgrade`.
    - name: Install Distribution 3
      ansible.builtin.apt:
        deb: /var/cache/regha-distribution.deb
      register: distribution_package
      when: regha_distribution_package is defined and not (ansible_check_mode and distribution_file is changed)

    # A host that has no configuration yet will get that of the first node.
    - name: Find out whether the configuration needs Distribution 2.8
      ansible.builtin.shell: |
        if [ -e /etc/regha/regha.conf ]; then
            reghad -t --dump | grep -qE '"/usr/bin/(docker-)?registry"'
        else
            [ ! -x /usr/lib/regha/registry ]
        fi
      register: needs_old_registry
      check_mode: false
      changed_when: false
      failed_when: false
      when: inventory_hostname == first_node

    - name: Look for Distribution 2.8
      ansible.builtin.shell: test -x /usr/bin/docker-registry || test -x /usr/bin/registry
      register: old_registry
      check_mode: false
      changed_when: old_registry.rc != 0
      failed_when: false
      when: hostvars[first_node].needs_old_registry.rc == 0

    # The native package only recommends a registry, and Ansible ignores that.
    - name: Install Distribution 2.8
      ansible.builtin.apt:
        name: docker-registry
        update_cache: true
      when: old_registry is changed and not ansible_check_mode

    - name: Look for reghactl
      ansible.builtin.shell: command -v reghactl
      register: reghactl
      check_mode: false
      changed_when: reghactl.rc != 0
      failed_when: reghactl.rc != 0 and not ansible_check_mode

    - name: End the check on a host that lacks a package
      ansible.builtin.meta: end_host
      when: ansible_check_mode and [reghactl, garage_file, distribution_file, old_registry] | select("changed") | list != []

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

    # no_log also hides the warnings and the error, and standard error contains no secret.
    - name: Report what the host lacks
      ansible.builtin.debug:
        msg: "{{ host_warnings }}"
      vars:
        host_warnings: "{{ setup_result.stderr_lines | default([]) | select('match', 'Warning: this machine') | list }}"
      when: host_warnings != []

    - name: Report a failed setup
      ansible.builtin.fail:
        msg: "{{ setup_result.stderr }}"
      when: setup_result.rc | default(0) != 0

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
      failed_when: false
      no_log: true
      when: inventory_hostname == first_node and (membership.stat.exists or not ansible_check_mode)

    - name: Report a failed change of the password
      ansible.builtin.fail:
        msg: "{{ user.stderr }}"
      when: user.rc | default(0) != 0

    - name: Find out whether an earlier run has left former programs running
      ansible.builtin.command: reghactl -j show health
      register: health
      changed_when: false
      failed_when: false

    # The registries and Garage run their former programs until this restart.
    - name: Restart the upgraded nodes
      ansible.builtin.command:
        argv: "{{ ['reghactl', 'node', 'restart'] + upgraded_hosts }}"
      vars:
        members: "{{ ansible_play_hosts | map('extract', hostvars) | selectattr('membership.stat.exists') | list }}"
        upgraded_hosts: >-
          {{ (members | selectattr('new_package.changed') | list
              + members | selectattr('garage_package.changed') | list
              + members | selectattr('distribution_package.changed') | list
              + members | selectattr('health.stdout', 'search', '"restart-needed"') | list)
             | map(attribute='inventory_hostname') | unique | list }}
      when: inventory_hostname == first_node and not ansible_check_mode and upgraded_hosts != []
      tags: redundancy
