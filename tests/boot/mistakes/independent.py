# SPDX-License-Identifier: GPL-2.0-or-later
"""Mistakes and faults that break skopeo, chosen by a model that had not read the client check."""

import pathlib
import tempfile

from boot.mistakes.kinds import (
    ALL_MACHINES,
    ALL_NODES,
    SKOPEO_ADDRESS,
    UPSTREAM,
    Mistake,
    config,
    hosts,
    iptables,
    local_rules,
    rules,
)
from boot.recommended import CLIENT_ADDRESS, NAME, VIP

TLS_CERTIFICATE, TLS_KEY = "/etc/docker/registry/tls.crt", "/etc/docker/registry/tls.key"
PROXY_PEM = "/run/regha/proxy/tls.pem"
IMAGE_DISK, METADATA_DISK = "/var/lib/garage", "/srv/ssd"
CACHE_KEY = "$(grep -oE 'GK[0-9a-f]{24}' /etc/docker/registry/hub-cache.yml)"


def response_header(line):
    return config(f"s/^    X-Content-Type-Options:/    {line}\\n&/")


def on_client(script):
    return f"case $(ip -4 address) in *' {SKOPEO_ADDRESS}/'*) {script} ;; esac"


def upstream_setting(name, value):
    return Mistake(lambda server: setattr(server, name, value), lambda server: setattr(server, name, None), UPSTREAM)


def new_upstream_certificate():
    saved = []

    def replace(server):
        saved.append(server.tls)
        with server.refusing(), tempfile.TemporaryDirectory(prefix="regha-upstream-") as directory:
            server.use_tls(pathlib.Path(directory), f"IP:{CLIENT_ADDRESS}")

    def restore(server):
        with server.refusing():
            server.tls = saved.pop()

    return Mistake(replace, restore, UPSTREAM)


MISTAKES = {
    # config.yml
    "realm names the VIP, which the certificate lacks": config(f"/realm:/s/{NAME}/{VIP}/"),
    "gzip header without compression": response_header("Content-Encoding: [gzip]"),
    "Basic challenge copied from the old registry": response_header("WWW-Authenticate: [Basic realm=registry]"),
    # nginx rules
    "extra proxy header drops Host": rules("proxy_set_header X-Real-IP $remote_addr;"),
    "web password covers the API": rules("auth_basic staff; auth_basic_user_file /dev/null;"),
    "bot filter admits only known clients": rules(
        "if ($http_user_agent !~* ^(docker|containerd|mozilla|regha)) { return 403; }"
    ),
    "index page replaces every 404": local_rules("proxy_intercept_errors on; error_page 404 =200 /index.html;"),
    # DNS
    "name registered with a loopback address": hosts(f"/{NAME}/s/{VIP}/127.0.1.1/"),
    "clients' DNS view still has the old server": Mistake(
        on_client(f"sed -i '/{NAME}/s/{VIP}/{CLIENT_ADDRESS}/' /etc/hosts"),
        on_client(f"sed -i '/{NAME}/s/{CLIENT_ADDRESS}/{VIP}/' /etc/hosts"),
        ALL_MACHINES,
    ),
    # Certificates
    "chain without the intermediate": Mistake(
        f"""(openssl x509 -in {PROXY_PEM}; openssl pkey -in {PROXY_PEM}) >/run/short.pem
        mount --bind /run/short.pem {PROXY_PEM}; systemctl reload regha-proxy""",
        f"umount {PROXY_PEM}; systemctl reload regha-proxy",
        ALL_NODES,
    ),
    "switch to a CA that clients lack": Mistake(
        f"""cp -p {TLS_CERTIFICATE} public.crt; cp -p {TLS_KEY} public.key
        reghactl certificate install --own-ca""",
        "reghactl certificate install public.crt public.key --force; rm public.crt public.key",
    ),
    "client certificates required too early": local_rules(
        "ssl_client_certificate /usr/local/share/ca-certificates/test.crt; ssl_verify_client optional; "
        "set $caller $ssl_client_verify$remote_addr; if ($caller ~ ^NONE10) { return 403; }"
    ),
    # Firewalls
    "client banned by fail2ban": iptables(f"INPUT -p tcp -s {SKOPEO_ADDRESS} -j REJECT --reject-with tcp-reset"),
    "large packets vanish": iptables("INPUT ! -i lo -p tcp --dport 443 -m length --length 1401:65535 -j DROP"),
    "Garage's port closed between nodes": iptables(
        "INPUT ! -i lo -p tcp --dport 3901 -j REJECT --reject-with tcp-reset"
    ),
    # Mounts
    "image disk mounted read-only": Mistake(
        f"""systemctl stop garage; mount --bind -o ro {IMAGE_DISK}/data {IMAGE_DISK}/data
        systemctl start garage || true""",
        f"systemctl stop garage; umount --lazy {IMAGE_DISK}/data; systemctl restart garage",
        ALL_NODES,
    ),
    "empty volume mounted over the metadata": Mistake(
        f"""systemctl stop garage; mount -t tmpfs -o ro,size=1m,mode=755 empty {METADATA_DISK}
        systemctl start garage || true""",
        f"systemctl stop garage; umount --lazy {METADATA_DISK}; systemctl restart garage",
        ALL_NODES,
    ),
    # The extra 256 MiB come from root's reserve, so that evicting the cache makes no room.
    "dump on the wrong mount fills the image disk": Mistake(
        f"""mountpoint -q {IMAGE_DISK}
        fallocate -l $(($(df -m --output=avail {IMAGE_DISK} | tail -n 1) + 256))M {IMAGE_DISK}/dump.tar""",
        f"rm {IMAGE_DISK}/dump.tar; sync --file-system {IMAGE_DISK}",
        ALL_NODES,
    ),
    # The store's keys and bucket
    "quota in MiB instead of TiB": Mistake(
        "garage bucket set-quotas --max-size 2MiB registry", "garage bucket set-quotas --max-size none registry"
    ),
    "bucket renamed": Mistake(
        "garage bucket alias registry images; garage bucket unalias registry",
        "garage bucket alias images registry; garage bucket unalias images",
    ),
    "cache's key expired": Mistake(
        f"garage key set --expires-in 1s {CACHE_KEY}", f"garage key set --never-expires {CACHE_KEY}"
    ),
    # The cache's upstream
    "upstream's rate limit reached": upstream_setting("status", 429),
    "upstream ends anonymous pulls": upstream_setting("login", "customer:password"),
    "upstream changes its CA": new_upstream_certificate(),
}
