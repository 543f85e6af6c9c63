# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""A full sync that has not reached a server ends with the same status as one that has reached all.

An operator therefore cannot learn from the worker whether a server has caught up. SIGKILL ends one of three servers.
"""

import json

from harness import Cluster, main


def is_fault_present(cluster: Cluster) -> bool:
    first, _, last = cluster.start(3)
    first.request("PUT", "delivered", b"data")
    first.sync()
    complete = first.sync_worker()
    print("Status after a sync that has reached all servers:", json.dumps(complete))

    last.kill()
    first.request("PUT", "missed", b"data")
    first.sync()
    partial = first.sync_worker()
    print(f"Status after a sync without the server {last.address[:16]}:", json.dumps(partial))
    names_server = last.address[:16] in json.dumps(partial) and last.address[:16] not in json.dumps(complete)
    return not names_server and partial["errors"] == complete["errors"]


if __name__ == "__main__":
    main(is_fault_present)
