# SPDX-License-Identifier: GPL-2.0-or-later
"""The mistakes for which the client check was designed, and changes that only resemble one."""

from boot.mistakes.kinds import (
    SKOPEO_ADDRESS,
    UNUSED_ADDRESS,
    Mistake,
    config,
    denied,
    firewall,
    hosts,
    local_rules,
    proxy_certificate,
    redirect,
    rules,
    stopped,
)
from boot.recommended import NAME, VIP

MISTAKES = {
    "old name in http.host": config(r"/^http:/a\  host: https://old.example.org"),
    "other root directory": config(r"/^  s3:/a\    rootdirectory: /registry"),
    "wrong secret key": config("s/secretkey: .*/secretkey: wrong/"),
    "read-only": config(r"/^storage:/a\  maintenance: {readonly: {enabled: true}}"),
    "redirect to the web interface": redirect(f"https://{NAME}/"),
    "location without proxy_pass": rules("location /v2/ { limit_except GET { allow 10.0.0.0/24; deny all; } }"),
    "hidden challenge": rules("proxy_hide_header WWW-Authenticate;"),
    "small body limit": rules("client_max_body_size 1m;"),
    "rules for another subnet": rules("allow 10.1.0.0/24; deny all;"),
    "PUT forbidden": rules("if ($request_method = PUT) { return 405; }"),
    "local rule hides the challenge": local_rules("proxy_hide_header WWW-Authenticate;"),
    "local rule hides the token server": local_rules("location = /auth/token { return 404; }"),
    "local rule hides Location": local_rules("proxy_hide_header Location;"),
    "DNS record deleted": hosts(f"/{NAME}/d"),
    "DNS record for an unused address": hosts(f"s/{VIP}/{UNUSED_ADDRESS}/"),
    "self-signed certificate": proxy_certificate(NAME),
    "port 443 dropped": firewall(443, "DROP"),
    "cache's port rejected": firewall(5003, "REJECT"),
    "nginx stopped": stopped("regha-proxy"),
    "issuer stopped": stopped("regha-issuer"),
    "store's key cannot write": denied("--write"),
    "store's key cannot read": denied("--read"),
}

# The client keeps working, so regha must neither roll back nor raise an alarm.
HARMLESS = {
    "rules exclude the nodes": rules(f"allow {SKOPEO_ADDRESS}; deny all;"),
    "local rules hide the registry from the nodes": local_rules(
        f"if ($remote_addr !~ ^(127.0.0.1|{SKOPEO_ADDRESS})$) {{ return 404; }}"
    ),
    "DELETE forbidden": rules("if ($request_method = DELETE) { return 403; }"),
    "unlisted repositories hidden": rules("location ~ ^/v2/(?!$|app/|copy) { return 404; }"),
    "local rule hangs up on service accounts": local_rules("if ($remote_user ~ ^regha-) { return 444; }"),
    "right name in http.host": config(rf"/^http:/a\  host: https://{NAME}"),
    "split DNS from the start": Mistake(
        f"""{hosts(f"/{NAME}/d").script}
        systemctl stop reghad; rm /var/lib/regha/client-check; systemctl start reghad""",
        hosts("").repair,
    ),
}
