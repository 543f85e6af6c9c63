# SPDX-License-Identifier: GPL-2.0-or-later
"""Inside its sandbox, reghad learns the settings of a garage.toml that only root and Garage can read."""
import contextlib
import re

import pytest

import garage
import recipe
from boot.nspawn_machine import Machine
from boot.run import say
from paths import BUILD
from waiting import LabError, wait_for

UNITS = "/usr/lib/systemd/system"


def wait_for_codes(machine, codes):
    def health():
        return machine.output("reghactl", "show", "health")[1]
    try:
        wait_for(f"the codes {codes}", lambda: set(re.findall(r"\[(garage-[a-z-]+)\]", health())) == codes, 90, 0.5)
    except LabError as error:
        journal = machine.output("sh", "-c", "systemctl status regha-store.path; journalctl -n 60 _PID=1")[1]
        pytest.fail(f"{error}: {health()}\n{journal}")


@pytest.mark.long
def test_upgraded_node_warns_until_garage_is_durable():
    on_each_node, on_one_node, set_peers = recipe.garage_scripts()
    with contextlib.closing(Machine(say)) as machine:
        def shell(script):
            return machine.run("env", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", f"ADDRESS={machine.address}",
                               f"RPC_SECRET={'5e' * 32}", "bash", "-ec", script, seconds=240)

        machine.options.append(f"--bind-ro={garage.find()}:/usr/local/bin/garage")
        machine.open()
        machine.boot()
        shell(on_each_node.replace("\ndata_fsync = true", "").replace("factor = 3", "factor = 1"))
        output = shell("NODE_IDS=$(garage node id --quiet)\n" + on_one_node)
        key, secret = re.search(r"Key ID: +(\w+)", output)[1], re.search(r"Secret key: +(\w+)", output)[1]
        machine.install(BUILD)
        # Earlier releases lack these units.
        shell(f"rm {UNITS}/regha-store.*; sed -i 's/ regha-store.path//' {UNITS}/reghad.service")
        # cmake --install skips a file whose time is within a second of its source, which it has just generated.
        machine.run("touch", "-d", "@0", f"{UNITS}/reghad.service")
        shell("sed '1i data_fsync = true' /etc/garage.toml >/root/durable.toml")  # Setup would refuse the real file.
        shell(f"/usr/lib/regha/after-install; echo {secret} | reghactl setup --yes --open --no-tls "
              f"--nodes {machine.address} --address 10.77.0.100 "
              f"--access-key {key} --secret-file - --garage-config /root/durable.toml")
        wait_for_codes(machine, {"garage-unchecked"})
        machine.install(BUILD)
        shell("/usr/lib/regha/after-install --restart")
        wait_for_codes(machine, {"garage-not-durable"})
        shell("systemctl reload reghad; sed -i '1i data_fsync = true' /etc/garage.toml")
        shell("NODE_IDS=$(garage node id --quiet)\n" + set_peers)
        wait_for_codes(machine, set())
        assert machine.show("regha-store.service", "Result") == "success"
        shell("systemctl stop reghad")
        return shell("systemd-analyze security --no-pager regha-store.service").splitlines()[-1]
