# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh
# Functions for the kept command lines; see lines_stage.py. They run on a lab machine.
cd /tmp || exit

create_files() {
    echo 127.0.0.1 localhost >/etc/hosts
    rm -rf /etc/resolv.conf
    mkdir mock
    printf '#!/bin/sh\necho "fact systemctl=$*" >&2\n' >mock/systemctl
    chmod +x mock/systemctl
    umask 077
    echo lab-password >secret
    openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /O=test -days 90 \
        -keyout key.pem -out chain.pem -addext subjectAltName=IP:192.0.2.100,DNS:registry.example.org
}

create_cluster() {
    mkdir /srv/backup /srv/other
    reghactl setup --yes --recommended --login alice --vip 192.0.2.100 --nodes n1=192.0.2.11 --directory /media/registry
    cp -a /srv/source/docker /media/registry
    chown -R docker-registry: /media/registry/docker
}

settle() {
    reghactl -t 60s 'ready; resume; wait 60s active; wait 60s ready' >/dev/null
}

# A scheduled collection would make some results depend on the time of day.
complete_cluster() {
    settle
    sed -i /daily_at/d /etc/regha/regha.conf
    echo 'probes = ( { name = "gateway"; type = "tcp"; url = "tcp://127.0.0.1:9651"; } );' >>/etc/regha/regha.conf
    reghactl apply
    reghactl backup init /srv/backup
    reghactl backup
    settle
}

# rights COMMAND... reports the rights that the command gives to bob.
rights() {
    "$@" >/dev/null || return
    reghactl -j user list | grep -Po '"name":"bob".*?"catalog":\w+' | grep -Eo '"(role|repository|catalog)":[^,}]*' |
        tr -d '"' | paste -sd, | sed 's/^/fact rights=/' >&2
}

# mode COMMAND... reports the mode in which the command leaves the node, and returns the node to service.
mode() {
    "$@"
    status=$?
    reghactl -j show info | grep -Eo '"(mode|paused_uid)": ?[^,]*' | tr -d '" ' | sed 's/:/=/; s/^/fact /' >&2
    sed -En 's/^mode ([a-z]+) [0-9]+ [0-9]+/fact stored=\1/p' /var/lib/regha/operator >&2
    # A pause without an end lasts until INT64_MAX.
    awk '$1 == "paused" && $2 > 0 && $2 < 9e18 { printf "fact minutes=%.0f\n", ($2 - $3) / 6e10 }' \
        /var/lib/regha/operator >&2
    settle
    return "$status"
}

# fields COMMAND... prints only the names of the JSON fields, for an answer whose values change with time.
fields() {
    "$@" >answer || return
    grep -Eo '"[a-z_]+":' answer | head -n 3
}

# socket LINE sends the line to the control socket, and exits with the status of the last command.
socket() {
    /usr/bin/python3 -IS -c '
import re, socket, sys
connection = socket.socket(socket.AF_UNIX)
connection.connect("/run/regha/control.sock")
connection.sendall(f"set exit-status on; {sys.argv[1]}\n".encode())
answer = connection.makefile().read()
status = re.compile(r"# rc=(\d)")
statuses = status.findall(answer)
print(status.sub("", answer))
print("fact statuses=" + ",".join(statuses), file=sys.stderr)
sys.exit(int(statuses[-1]))' "$1"
}
