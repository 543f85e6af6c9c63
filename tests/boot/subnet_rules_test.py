# SPDX-License-Identifier: GPL-2.0-or-later
"""Health reports nginx rules that allow only the old subnet after the cluster has moved."""

import pytest

from boot.operate import REGHA_CONF, blocks, guide, use_node_proxy
from boot.recommended import CLIENT_ADDRESS, VIP
from boot.renumbering import OLD_SUBNET, move_machines, moved
from boot.storage_steps import wait_for_issue
from waiting import wait_for

pytestmark = pytest.mark.long
SET_RULES = f"echo 'allow {OLD_SUBNET}0/24; deny all;' >rules.conf; reghactl proxy rules rules.conf"


def test_outdated_rules_degrade_every_node(recommended):
    cluster, first = recommended, recommended.members[0]
    stop, setup = blocks("Move to another subnet", "sh")
    use_node_proxy(cluster)
    first.shell(SET_RULES)
    replace_ca, finish = guide("Replace the CA")
    first.shell(f"{replace_ca} --permit {moved(VIP)}\n{finish}")
    for node in cluster.members:
        wait_for("good verdicts", lambda node=node: node.metric_values("regha_client_check_success") == [1, 1], 120, 1)

    cluster.on_all(lambda node: node.shell(stop))
    move_machines(cluster)
    first.path(REGHA_CONF).write_text(first.read(REGHA_CONF).replace(CLIENT_ADDRESS, moved(CLIENT_ADDRESS)))
    cluster.paste_join_line(first.shell(setup), "n2", "n3")
    for node in cluster.members:
        wait_for_issue(node, r"degraded: pulls fail .*challenge: HTTP 403")
    first.shell(moved(SET_RULES))
    cluster.wait_healthy()
