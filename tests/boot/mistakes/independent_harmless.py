# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes after which skopeo still works, chosen by a model that had not read the client check."""

from boot.mistakes.kinds import SKOPEO_ADDRESS, Mistake, config, iptables, local_rules, rules
from boot.recommended import VIP

HARMLESS = {
    # nginx rules
    "only approved repositories": rules(
        'if ($uri ~ "^/v2/(?!app/|copy[0-9]+/|library/|ci/|team/).") { return 403; }',
    ),
    "only version tags may be pushed": rules(
        'set $operation "$request_method $uri"; '
        'if ($operation ~ "^PUT /v2/.+/manifests/(?!v[0-9]|sha256[:-])") { return 403; }'
    ),
    "only the build host may push": rules(
        f"location /v2/ {{ limit_except GET {{ allow {SKOPEO_ADDRESS}; deny all; }} "
        "proxy_pass https://$regha_upstream; }"
    ),
    "API admits only container tools": rules(
        'set $caller "$uri $http_user_agent"; '
        'if ($caller ~* "^/v2[^ ]* (?!docker|containerd|containers|cri-o|buildkit|skopeo)") { return 403; }'
    ),
    "hardening guide applied locally": local_rules(
        "ssl_protocols TLSv1.3; ssl_session_tickets off; "
        "add_header Strict-Transport-Security max-age=31536000 always; "
        "proxy_hide_header Docker-Distribution-Api-Version; "
        "limit_conn connections 32; limit_rate_after 1m; limit_rate 5m;"
    ),
    # config.yml
    "relative upload URLs": config(r"/^http:/a\  relativeurls: true"),
    # Firewalls
    "firewall admits only the client to the VIP's port 443": iptables(
        f"INPUT ! -i lo -p tcp ! -s {SKOPEO_ADDRESS} -d {VIP} --dport 443 -j DROP"
    ),
    # Users
    "pull-only user for deployments": Mistake(
        "reghactl user add deploy --role pull --repository 'team/*'", "reghactl user remove deploy"
    ),
}
