# SPDX-License-Identifier: GPL-2.0-or-later
"""Times the catalog of the recommended cluster beside Distribution 2.8, and opens it in Chromium. Needs root.

The store first gets the images of growth.py, and then many repositories of one image each. The stock Distribution 3
lists only the latter, because it needs minutes for the former. REGHA_JOXIT selects Joxit's web interface.
"""

import argparse
import json
import shutil
import time

import engines
import registry
import web_interface
from bench.growth import REPOSITORY_COUNT, Images
from bench.growth_stores import OnGarage
from bench.registry_variants import start_variants, take_turns
from boot.recommended import VIP
from registry_client import RegistryClient


def publish_web_interface(cluster: OnGarage) -> None:
    for node in cluster.members:
        shutil.copy(f"{engines.UNPACKED}/usr/sbin/nginx", node.path("/usr/sbin"))
        node.shell("systemctl enable --now regha-proxy")
    node = cluster.members[0]
    node.shell("reghactl user enable-roles --node-proxy")
    web_interface.unpack(node.path("/root"), web_interface.JOXIT)
    node.shell(web_interface.PREPARATION + web_interface.PUBLICATION)


def catalog_s(client: RegistryClient, namespace: str, count: int) -> float:
    """Follows the pages from a namespace on, after the login."""
    with client.using(timeout_s=900).command("app") as command:
        command.request("GET", "/v2/_catalog?n=0", 200)
        started, names, target = time.monotonic(), [], f"/v2/_catalog?n=1000&last={namespace[0]}"
        while target:
            response = command.request("GET", target, 200)
            names += json.loads(response.body)["repositories"]
            target = response.headers.get("Link", "").partition(">")[0].removeprefix("<")
    assert sorted(names) == sorted(f"{namespace}/r{number}" for number in range(count)), names
    return time.monotonic() - started


def browse(cluster: OnGarage) -> None:
    with web_interface.Browser(VIP, ("ip", "netns", "exec", cluster.lan.name)) as browser:
        browser.start().login = cluster.client.login
        started = time.monotonic()
        browser.open(f"https://{VIP}", "team")
        print(f"the web interface shows the repositories after {time.monotonic() - started:.1f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--images", type=int, default=100_000)
    parser.add_argument("--repositories", type=int, default=5000)
    options = parser.parse_args()
    programs = {"shipped": registry.program(3), "2.8": registry.program(2), "stock": registry.stock_program()}
    engines.unpack("nginx", "nginx")
    with OnGarage() as cluster:
        publish_web_interface(cluster.create())
        clients = start_variants(cluster, programs)

        cluster.add_objects(Images(range(options.images)).objects)
        cluster.wait_healthy()
        count, quick = min(options.images, REPOSITORY_COUNT), {name: clients[name] for name in ("shipped", "2.8")}
        take_turns(quick, f"s among {options.images} images", lambda client: catalog_s(client, "team", count), 7)
        browse(cluster)

        count = options.repositories
        cluster.add_objects(Images(range(count), lambda number: f"user/r{number}").objects)
        cluster.wait_healthy()
        take_turns(clients, f"s for {count} repositories", lambda client: catalog_s(client, "user", count), 1)
        browse(cluster)


if __name__ == "__main__":
    main()
